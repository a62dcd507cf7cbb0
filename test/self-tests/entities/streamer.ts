import {
  Entity,
  type EntitySocket,
  EntityTask,
  type TaskContext,
} from '../../../lib/entities/index.js'

/** The interval between two broadcasts of the task. */
export const TOKEN_MS = 200
export const STRAY_MESSAGE = 'the injected stray error'

/** One call of the task's function, as recorded outside gyre. */
export interface Attempt {
  readonly startedAtMs: number
  /** The index of the node that runs the function. */
  readonly node: number
  readonly signal: AbortSignal
  readonly tokens: string[]
  /** Setting this field makes the function leave an error unhandled. */
  stray?: 'rejection' | 'exception' | undefined
}

/** What a streamer needs from its process. */
export interface StreamerEnv {
  /** Records the start of an attempt. */
  begin(signal: AbortSignal): Attempt
}

/** An entity whose task broadcasts until it fails, and then starts again as a new task. */
export class Streamer extends Entity<StreamerEnv> {
  state: { errors: unknown[] } = { errors: [] }
  private readonly stream: EntityTask<Streamer, [], void> = new EntityTask(
    this,
    'stream',
    stream,
    ({ error }) => {
      this.state.errors.push(error?.message)
      this.start()
    },
  )

  start(): void {
    this.stream.start()
  }

  takeErrors(): unknown[] {
    return this.state.errors.splice(0)
  }

  /** The turn is slow, so that the task broadcasts between the connection and its replay. */
  async onConnect(socket: EntitySocket): Promise<void> {
    this.stream.replay(socket)
    await sleep(2 * TOKEN_MS)
  }
}

async function stream({ env, signal, attempt, broadcast }: TaskContext<Streamer>): Promise<void> {
  const record = env.begin(signal)
  while (!signal.aborted) {
    const token = `${attempt}.${record.tokens.length}`
    record.tokens.push(token)
    broadcast(token)
    if (record.stray === 'rejection') void sleep(0).then(fail)
    if (record.stray === 'exception') setTimeout(fail)
    record.stray = undefined
    await sleep(TOKEN_MS)
  }
}

function fail(): never {
  throw new Error(STRAY_MESSAGE)
}

function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => void setTimeout(resolve, ms))
}
