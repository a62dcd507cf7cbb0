import { jsonLine, printable } from '../base/printable.js'
import type { ClusterStatus, NetworkFault } from '../cluster/index.js'
import { type Terminal, parseFlags, table } from '../terminal/index.js'
import { JSON_FLAGS, fetchStatuses } from './cluster-status.js'
import { outsideOptions } from './flags/key-files.js'
import { connectToMember } from './admin/member-client.js'
import { MEMBER_HELP } from './admin/admin-client.js'
import { summaryOf, problemLines } from './status-summary.js'

export const LINKS_HELP: string = `gyre links — show which members can reach each other, and by which path

${MEMBER_HELP}
  --json                Print one JSON object per queried member.

Each cell shows how the member in that row reaches the member in that column:

  ok                    Directly, over both UDP and TCP.
  TCP only              UDP is blocked, so all traffic uses TCP.
  detour                Direct TCP connections fail, so traffic takes a fallback path.
  if it calls           The member accepts no inbound traffic, so it is reachable only over
                        connections that it opens itself.

The lines below the table explain which port or link to fix. With more than 16 members, the table
has columns only for members that have a problem. The exit code is 1 if a member is unreachable.`

/** The label that the table shows for a link with each kind of network fault. */
const PATH_LABELS: Readonly<Partial<Record<NetworkFault['code'], string>>> = {
  NO_DATAGRAMS: 'TCP only',
  NO_STREAMS: 'detour',
  NOT_REACHED: 'if it calls',
}
const MAX_COLUMNS = 16

/** Runs `gyre links`. Resolves with exit code 1 if any member cannot reach another. */
export async function links(args: readonly string[], terminal: Terminal): Promise<number> {
  const values = parseFlags(args, JSON_FLAGS)
  const options = outsideOptions(values, terminal)
  const member = connectToMember(values)
  const { all: asked, silent } = await fetchStatuses(member, options, (one) => {
    const { id, troubles } = summaryOf(one)
    return { id, troubles: troubles.filter(({ isFault }) => isFault), ways: pathsOf(one) }
  })
  const all = asked.toSorted((one, other) => (one.id < other.id ? -1 : 1))
  // If a member reports that it has a network fault itself, show that fault on every link to the
  // member.
  for (const { id, ways } of all) {
    for (const other of all) if (other.ways[id] === 'ok') other.ways[id] = ways[id]
  }
  if (values.json) for (const { id, ways } of all) terminal.out(jsonLine({ id, ways }))
  else {
    const ids = [...new Set(all.flatMap(({ ways }) => Object.keys(ways)))].toSorted()
    const isOdd = (id: string): boolean => all.some(({ ways }) => ways[id] !== 'ok')
    const columns = ids.length > MAX_COLUMNS ? ids.filter(isOdd) : ids
    const rows = all.map(({ id, ways }) => {
      return [id, ...columns.map((to) => (to === id ? '' : (ways[to] ?? 'unknown')))]
    })
    const lines = [...table([['from', ...columns], ...rows]), ...problemLines(all)]
    for (const line of lines) terminal.out(printable(line))
  }
  for (const one of silent) terminal.err(printable(`no response from ${one}`))
  const known = ['ok', PATH_LABELS.NO_DATAGRAMS, PATH_LABELS.NO_STREAMS]
  const areConnected = all.every(({ ways }) =>
    Object.values(ways).every((way) => known.includes(way)),
  )
  return areConnected && silent.length === 0 ? 0 : 1
}

/**
 * Labels one member's link to each of the other members, excluding those that have left. The result
 * is indexed by member id. The entry for the member itself describes its inbound connectivity.
 */
function pathsOf({ members, faults }: ClusterStatus): Record<string, string> {
  const present = members.filter(({ state }) => state !== 'left')
  const ways = present.map((one) => {
    const fault = faults.find(({ code, member }) => member === one.id && code in PATH_LABELS)
    const way = fault === undefined ? 'ok' : PATH_LABELS[fault.code]
    return [one.id, one.state === 'alive' ? way : one.state]
  })
  return Object.fromEntries(ways) as Record<string, string>
}
