import { setTimeout as sleep } from 'node:timers/promises'
import type { ClusterStatus } from '../../cluster/index.js'
import { UsageError, parseIntegerFlag } from '../../terminal/index.js'
import type { AdminClient } from './admin-client.js'

const POLL_MS = 250
const DEFAULT_TIMEOUT_SECONDS = 60

/** The result of a wait that has timed out. */
interface Remaining {
  readonly remaining: readonly string[]
}

/** Describes the slots and the running tasks of the member whose status this is. */
function remainingIn({ id, rings, adapters = [] }: ClusterStatus): string[] {
  const slots = rings.flatMap(({ name, shares }) => {
    const { owned = 0 } = shares.find((share) => share.id === id) ?? {}
    return owned > 0 ? `slots of "${name}": ${owned}` : []
  })
  const tasks = adapters.flatMap(({ adapter, name, gauges: { runningTasks = 0 } = {} }) => {
    return adapter === 'entities' && runningTasks > 0
      ? `running tasks of "${name}": ${runningTasks}`
      : []
  })
  return [...slots, ...tasks]
}

async function drain(
  admin: AdminClient,
  { flags: { force, wait, timeout } }: { readonly flags: Readonly<Record<string, unknown>> },
): Promise<unknown> {
  if (timeout !== undefined && !wait) throw new UsageError('drain: --timeout requires --wait')
  const seconds = parseIntegerFlag('timeout', String(timeout ?? DEFAULT_TIMEOUT_SECONDS), 1, 86_400)
  const result = await admin.act(force ? 'drain?force=true' : 'drain')
  if (!wait) return result
  const endsAt = performance.now() + 1_000 * seconds
  for (;;) {
    const remaining = remainingIn((await admin.get('status')) as ClusterStatus)
    if (remaining.length === 0) return result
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
    '--force               Drain even the only host that runs the newest version of an entity type.',
    '--wait                Return once the member has no slot and no running task.',
    '--timeout SECONDS     Stop waiting after this time, list what remains, and exit with code 1',
    '                      (default: 60).',
  ],
  run: drain as typeof drain,
  isFailure: (answer: string | Remaining): boolean => typeof answer !== 'string',
  lines: ({ remaining }: Remaining): string[] => ['the drain has not finished', ...remaining],
} as const
