import { setTimeout as sleep } from 'node:timers/promises'
import type { GyreError } from '../../base/error.js'
import type { ClusterStatus } from '../../cluster/index.js'
import { parseIntegerFlag } from '../../terminal/index.js'
import type { AdminClient } from './admin-client.js'

const POLL_MS = 250
const DEFAULT_TIMEOUT_SECONDS = 60

/** The result of a wait that has timed out. */
interface Remaining {
  readonly remaining: readonly string[]
}

/** The response to a forced drain that cannot move the slots of some rings. */
interface Kept {
  readonly keptRings: readonly string[]
}

/** The response to a drain. An agent drains all of its members. */
interface Details extends Kept {
  readonly drained: readonly string[]
}

/** Describes the slots of the `drained` members, except in the `ignored` rings. */
function slotsIn(
  { rings }: ClusterStatus,
  ignored: readonly string[],
  drained: readonly string[],
): string[] {
  return rings.flatMap(({ name, shares }) => {
    const owned = shares.reduce((sum, one) => sum + (drained.includes(one.id) ? one.owned : 0), 0)
    return owned > 0 && !ignored.includes(name) ? `slots of "${name}": ${owned}` : []
  })
}

function tasksIn({ adapters = [] }: ClusterStatus): string[] {
  return adapters.flatMap(({ adapter, name, gauges: { runningTasks = 0 } = {} }) => {
    return adapter === 'entities' && runningTasks > 0
      ? `running tasks of "${name}": ${runningTasks}`
      : []
  })
}

async function drain(
  admin: AdminClient,
  { flags: { force, wait, timeout } }: { readonly flags: Readonly<Record<string, unknown>> },
): Promise<unknown> {
  const seconds = parseIntegerFlag('timeout', String(timeout ?? DEFAULT_TIMEOUT_SECONDS), 1, 86_400)
  const result = await admin.act(`drain?details=true${force ? '&force=true' : ''}`)
  const { keptRings, drained } = result as Details
  const endsAt = performance.now() + 1_000 * seconds
  for (;;) {
    const status = (await admin.get('status')) as ClusterStatus
    const remaining = wait
      ? [...slotsIn(status, [], drained), ...tasksIn(status)]
      : slotsIn(status, keptRings, drained)
    if (remaining.length === 0) return wait || keptRings.length === 0 ? 'done' : { keptRings }
    if (performance.now() >= endsAt) return { remaining }
    await sleep(POLL_MS)
  }
}

/** `gyre drain`, in the form of an `AdminCommand`. */
export const DRAIN_COMMAND = {
  usage: '',
  summary: "move all of the member's slots to other members, until the member restarts",
  flags: { force: { type: 'boolean' }, wait: { type: 'boolean' }, timeout: { type: 'string' } },
  flagHelp: [
    '--force               Drain even if no other member can take the slots of some ring, which then',
    '                      stay, or if no other host runs the newest version of an entity type.',
    '--wait                Wait not only for the slots to move, but also for the running tasks to end.',
    '--timeout SECONDS     Stop waiting after this time, list what remains, and exit with code 1',
    '                      (default: 60).',
  ],
  run: drain as typeof drain,
  isFailure: (answer: string | Remaining | Kept): boolean => 'remaining' in Object(answer),
  lines: (answer: Remaining | Kept): string[] =>
    'remaining' in answer
      ? ['the drain has not finished', ...answer.remaining]
      : answer.keptRings.map((name) => {
          return `the weight is 0, but the member keeps its slots of "${name}" until another member can take them`
        }),
} as const

/** Runs `gyre leave`. The member limits the duration of its own leave, so the wait needs no timeout. */
export async function leave(admin: AdminClient): Promise<unknown> {
  const result = await admin.act('leave')
  for (;;) {
    const status = await admin.get('status').catch((error: GyreError) => {
      // The admin server usually stops with its member, whereas a hung member has not left.
      if (error.code !== 'UNREACHABLE' || Object(error.cause).name === 'TimeoutError') throw error
    })
    if ((status as ClusterStatus | undefined)?.phase !== 'leaving') return result
    await sleep(POLL_MS)
  }
}
