import { countOf } from '../base/count-of.js'
import { jsonLine } from '../base/printable.js'
import type { Trouble } from '../cluster/index.js'
import { type Terminal, parseFlags } from '../terminal/index.js'
import { JSON_FLAGS, fetchStatuses } from './cluster-status.js'
import { outsideOptions } from './flags/key-files.js'
import { connectToMember } from './admin/member-client.js'
import { ADDRESS_HELP, TOKEN_HELP } from './admin/admin-client.js'
import { setTimeout as sleep } from 'node:timers/promises'
import { type StatusSummary, summaryOf, problemLines } from './status-summary.js'
import { RunningKeys } from './running-keys.js'
import { renderStatus } from './status-view.js'

export const STATUS_HELP: string = `gyre status — show the members, rings and problems of a running cluster

${ADDRESS_HELP}
  --all                 Also report where the members' views differ, why a member owns no slots, the
                        grace period of a stop, and the figures and running keys of every member.
  --key-file FILE       File with the cluster's encryption keys, one per line. Required to query a
                        member of an encrypted cluster on its cluster port.
  --cluster NAME        Name of the cluster (default: gyre).
${TOKEN_HELP}
                        Without the token, an admin server also hides the keys in problems, and the
                        groups and reasons of the rules for tasks.
  --json                Print the member's status as a JSON object, or with --all one object for each
                        member (see docs/status.schema.json).

The command lists the problems of all live members. The exit code is 1 if there is a problem, or if a
member does not respond. It stays 0 for the problems that let the work continue: slow members, overload,
low memory, working fallback paths, paused tasks, fewer than ten failing tasks in a row, and missing
members that hosted nothing.`

const FLAGS = { ...JSON_FLAGS, all: { type: 'boolean' } } as const

/** Runs `gyre status`. Resolves with exit code 1 if the cluster has a problem. */
export async function status(args: readonly string[], terminal: Terminal): Promise<number> {
  const values = parseFlags(args, FLAGS)
  const options = outsideOptions(values, terminal)
  const member = connectToMember(values)
  let printed = 0
  // Some problems, such as failing workers, are known only to the member that has them.
  const {
    first,
    all: everyone,
    silent,
  } = await fetchStatuses(member, options, (one) => {
    if (values.json && (values.all || printed++ === 0)) terminal.out(jsonLine(one))
    return summaryOf(one)
  })
  const names = new Set(everyone.flatMap(({ owned }) => owned.map(({ name }) => name)))
  const lacksKeyList = [...names].some((name) => new RunningKeys(name, everyone).notes().length > 0)
  // Only the details show which members lack the list.
  const isDetailed = values.all === true || lacksKeyList
  const all = isDetailed ? everyone : everyone.slice(0, 1)
  let doubled = doubleOwnershipNotes(all)
  if (doubled.length > 0) {
    // Check again after a delay. The members respond at slightly different times, so a slot that
    // was moving may have been counted twice.
    await sleep(RECHECK_DELAY_MS)
    doubled = doubleOwnershipNotes((await fetchStatuses(member, options, summaryOf)).all)
  }
  const notes = [...disagreementNotes(all, silent), ...doubled]
  const adapters = all.flatMap((one) => one.adapters)
  // Only an owner knows that its lease has expired, so every member's count matters.
  const rings = first.rings.map((ring) => {
    const views = all.flatMap(({ owned }) => owned).filter(({ name }) => name === ring.name)
    const unowned = Math.max(...views.map((view) => view.unowned))
    return { ...ring, unowned, settled: ring.settled && unowned === 0 }
  })
  const shown = { ...first, rings, adapters, reporters: all, hasQueriedAll: isDetailed }
  const lines = renderStatus(shown, [...problemLines(everyone), ...notes], { ...terminal, rows: 0 })
  if (!values.json) for (const line of lines) terminal.out(line)
  const isWrong = everyone.some(({ troubles }) => troubles.some(isFailure))
  return isWrong || lacksKeyList || notes.length > 0 ? 1 : 0
}

/** Problems that do not affect the exit code, because the work continues, or an operator has paused it. */
const HARMLESS: readonly Trouble['code'][] = [
  'MEMORY_LOW',
  'NO_DATAGRAMS',
  'NO_STREAMS',
  'OVERLOADED',
  'SCHEDULES_DIFFER',
  'SCHEDULES_FAILING',
  'SLOW',
  'TASKS_PAUSED',
]

function isFailure({ code, urgent }: Trouble): boolean {
  // A missing member is urgent unless it hosted nothing, and a few failed tasks are usually due to their inputs.
  return code === 'MEMBERS_FAULTY' || code === 'TASKS_FAILING' ? urgent : !HARMLESS.includes(code)
}

const RECHECK_DELAY_MS = 1_000

/** Reports each ring whose members together claim more slots than the ring has. */
function doubleOwnershipNotes(all: readonly StatusSummary[]): string[] {
  const rings = new Map<string, number>()
  for (const { name, slots, own } of all.flatMap(({ owned }) => owned)) {
    rings.set(name, (rings.get(name) ?? -slots) + own)
  }
  const doubled = [...rings].filter(([, more]) => more > 0)
  return doubled.map(
    ([name, more]) =>
      `${countOf(more, 'slot')} of ring "${name}" ${more === 1 ? 'has' : 'have'} two owners`,
  )
}

/**
 * Reports the members whose view differs from that of the first member. Also reports the members
 * that did not respond, which are listed in `silent`.
 */
export function disagreementNotes(
  all: readonly Pick<StatusSummary, 'id' | 'seen'>[],
  silent: readonly string[],
): string[] {
  const differ = all.filter(({ seen }) => seen !== all[0].seen).map(({ id }) => id)
  return [
    ...(differ.length > 0
      ? [`these members have a different view of the cluster: ${differ.join(', ')}`]
      : []),
    ...silent.map((one) => `no response from ${one}`),
  ]
}
