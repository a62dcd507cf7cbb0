import {
  Entity,
  type EntitySocket,
  EntityTask,
  type TaskContext,
} from '../../../lib/entities/index.js'
import type { Line } from './transcript-audit.js'

const WORD_MS = 80

/** The services that a speaker needs from its process. */
export interface SpeakerEnv {
  sleep(ms: number): Promise<void>
  /** Records the start of an attempt, and returns its number. */
  begin(key: string): number
}

/** An entity that broadcasts notes from its turns, and the words of an answer from a task. */
export class Speaker extends Entity<SpeakerEnv> {
  state: { notes: number[] } = { notes: [] }
  private readonly answer: EntityTask<Speaker, [number], number> = new EntityTask(
    this,
    'answer',
    speak,
    ({ result, args: [words] }) => {
      if (result !== undefined) this.broadcast(textOf('completed', result, words))
    },
    { runOn: 'any' },
  )

  note(id: number, mustFail: boolean): void {
    this.state.notes.push(id)
    this.broadcast(textOf('note', id))
    if (mustFail) throw new Error('the note is rolled back')
  }

  notes(): number[] {
    return this.state.notes
  }

  ask(words: number, mustReplace: boolean): void {
    if (mustReplace || !this.answer.isRunning) this.answer.start(words)
  }

  /** The turn is slow, so that the task broadcasts between the read and the commit. */
  async interrupt(how: 'stop' | 'read' | 'fail'): Promise<void> {
    const { messages } = await this.answer.readOutput()
    await this.env.sleep(2 * WORD_MS)
    if (how !== 'read' && this.answer.stop() && messages.length > 0) {
      const [, attempt] = JSON.parse(messages[0] as string) as Line
      this.broadcast(textOf('stopped', attempt, messages.length))
    }
    if (how === 'fail') throw new Error('the stop is rolled back')
  }

  async onConnect(socket: EntitySocket): Promise<void> {
    socket.send(textOf('hello', this.state.notes.length))
    this.answer.replay(socket)
    if (Math.random() < 0.3) await this.env.sleep(WORD_MS)
  }
}

async function speak(context: TaskContext<Speaker>, words: number): Promise<number> {
  const { env, key, signal, broadcast } = context
  const attempt = env.begin(key)
  for (let position = 0; position < words && !signal.aborted; position++) {
    if (position > 0) await env.sleep(WORD_MS)
    broadcast(textOf('word', attempt, position))
  }
  return attempt
}

function textOf(...line: Line): string {
  return JSON.stringify(line)
}
