import { useEffect, useState } from 'preact/hooks'
import { drainState } from '../lib/base/status/status-caveats.ts'
import { type ActionRequest, undoDrain } from './actions.tsx'
import { compare, isLeaving, isLive, isWithdrawn, read, formatDuration } from './data.ts'
import type { MemberStatus, Pages, RingStatus, Status } from './data.ts'
import { Id, Ids } from './id.tsx'
import { MAX_QUERIED_MEMBERS, hasTooManyPeers } from './peers.ts'
import type { RingKeys } from './running-keys.ts'

const MARKS = { alive: '●', suspect: '◐', faulty: '✕', left: '○' } as const
/**
 * Number of rows that are shown initially and after expanding. Further members can be found by
 * searching.
 */
const [ROWS, MAX_ROWS] = [40, 200]
/** A member is listed as new for this long after its last state change. */
const NEW_MS = 300_000

interface Note {
  readonly agoMs: number
  readonly what: string
  readonly by?: string
  readonly rttMs?: number
}

/** Lists the recent probes and suspicions that explain a member's state. */
export function MemberHistory({ id }: { readonly id: string }) {
  const [notes, setNotes] = useState<readonly Note[]>()
  useEffect(() => {
    let over = false
    const look = (): void => {
      read<{ events: Note[] }>(`explain/${encodeURIComponent(id)}`).then(
        ({ events }) => over || setNotes(events.slice(-12).toReversed()),
        () => {},
      )
    }
    look()
    const timer = setInterval(look, 1_000)
    return () => {
      over = true
      clearInterval(timer)
    }
  }, [id])
  return (
    <ol class="notes" aria-label={`Recent events for ${id}`}>
      {notes?.map(({ agoMs, what, by, rttMs }) => (
        <li>
          <time>{(agoMs / 1_000).toFixed(1)} s ago</time> {what}
          {by === undefined ? (
            rttMs !== undefined && ` in ${rttMs} ms`
          ) : (
            <>
              {' '}
              (<Id id={by} />)
            </>
          )}
        </li>
      ))}
      {notes?.length === 0 && <li>No recent events.</li>}
    </ol>
  )
}

/**
 * The data for a column of a ring in the member table: the slots or the percentage of the load that
 * each member has, and the member's fair share by weight.
 */
interface Column {
  readonly ring: RingStatus
  readonly isLoad: boolean
  readonly owned: ReadonlyMap<string, number>
  readonly fair: ReadonlyMap<string, number>
  /** The value that a full bar represents. */
  readonly most: number
}

export function hasLoad({ shares }: RingStatus): boolean {
  return shares.some(({ load }) => load !== undefined)
}

export function columnOf(
  ring: RingStatus,
  members: readonly MemberStatus[],
  isLoad: boolean,
): Column {
  const byId = new Map(members.map((member) => [member.id, member]))
  const known = ring.shares.filter(({ load }) => !isLoad || load !== undefined)
  const owned = new Map(known.map((one) => [one.id, isLoad ? 100 * (one.load ?? 0) : one.owned]))
  const weights = [...owned.keys()].flatMap((id) => {
    const member = byId.get(id)
    const isStaying = member && isLive(member) && !member.leavingFrom?.includes(ring.name)
    return isStaying ? [[id, member.weight] as const] : []
  })
  const all = weights.reduce((sum, [, weight]) => sum + weight, 0) || 1
  const fair = new Map(
    weights.map(([id, weight]) => [id, ((isLoad ? 100 : ring.slots) * weight) / all]),
  )
  return { ring, isLoad, owned, fair, most: Math.max(1, ...owned.values(), ...fair.values()) }
}

/** Displays a member's slots or load as a bar, with a mark at its fair share. */
function Share({
  column: { ring, isLoad, owned, fair, most },
  id,
}: {
  readonly column: Column
  readonly id: string
}) {
  const [has, exact] = [owned.get(id) ?? 0, fair.get(id) ?? 0]
  const due = isLoad ? exact : Math.round(exact)
  const format = (value: number): string => (isLoad ? `${value.toFixed(1)}%` : `${value}`)
  // A single slot cannot be shared, so it has no fair share.
  if (ring.slots === 1 && !isLoad) return has > 0 ? <>owner</> : <span class="quiet">–</span>
  if (has === 0 && due === 0) return <span class="quiet">–</span>
  const style = { '--has': `${(100 * has) / most}%`, '--fair': `${(100 * due) / most}%` }
  return (
    <div class={isLoad ? 'bar load' : 'bar'} title={`Fair share: ${format(due)}`}>
      <i aria-hidden="true" style={style} />
      <span>
        {format(has)}
        <span class="unseen">, fair share {format(due)}</span>
      </span>
    </div>
  )
}

interface RowProps extends MembersProps {
  readonly member: MemberStatus
  readonly columns: readonly Column[]
  readonly isOpen: boolean
  toggle(): void
}

function isIdle(member: MemberStatus): boolean {
  return (isLive(member) && member.weight === 0) || isWithdrawn(member) || isLeaving(member)
}

function stateOf(member: MemberStatus, rings: readonly RingStatus[]): string {
  const { id, state, degraded, weight, sinceMs } = member
  if (state !== 'alive') return `${state}, ${formatDuration(sinceMs)}`
  const traits = [
    weight === 0 ? drainState(id, rings) : 'alive',
    isWithdrawn(member) && 'withdrawn',
    isLeaving(member) && 'leaving',
    degraded && 'slow',
    weight !== 0 && weight !== 1 && `weight ${weight}`,
    // Omit the duration for an idle member, because `sinceMs` measures how long the member has
    // been alive, not how long it has been idle.
    !isIdle(member) && sinceMs < NEW_MS && `for ${formatDuration(sinceMs)}`,
  ]
  return traits.filter(Boolean).join(', ')
}

function Row({ member, status, columns, keys, isOpen, toggle, pages, act }: RowProps) {
  const { id, state, accusers, rttMs, weight, endpoint } = member
  const isSelf = id === status.id
  const isDrained = isLive(member) && weight === 0
  return (
    <>
      <tr class={state}>
        <th scope="row">
          <button aria-expanded={isOpen} onClick={toggle}>
            <Id id={id} />
          </button>
        </th>
        <td class="state">
          <span aria-hidden="true">{isIdle(member) ? '○' : MARKS[state]}</span>{' '}
          {stateOf(member, status.rings)}
          {isSelf && ' (this member)'}
        </td>
        {columns.map((column) => (
          <td>
            {isLive(member) &&
            member.rings?.includes(column.ring.name) === false &&
            !column.owned.get(id) ? (
              <span class="quiet">not a host</span>
            ) : (
              <Share column={column} id={id} />
            )}
          </td>
        ))}
        {[...keys.values()].map((counts) => (
          <td class="number">{counts.get(id)?.toLocaleString()}</td>
        ))}
        <td class="number wide">{rttMs !== undefined && isLive(member) && `${rttMs} ms`}</td>
      </tr>
      {isOpen && (
        <tr>
          <td colSpan={3 + columns.length + keys.size}>
            <p>
              {endpoint}, weight {weight}
              {accusers.length > 0 && (
                <>
                  , suspected by <Ids ids={accusers} />
                </>
              )}
            </p>
            <p>
              {state === 'faulty' && (
                <button onClick={() => act({ action: 'forget', of: id })}>Forget…</button>
              )}
              {isSelf && !isDrained && (
                <button onClick={() => act({ action: 'drain', of: '' })}>Drain…</button>
              )}
              {isSelf && isDrained && (
                <button onClick={() => act(undoDrain(status))}>Undo drain…</button>
              )}
              {id in pages && isLive(member) && (
                <a href={pages[id]}>Manage this member on its own status page</a>
              )}
            </p>
            <MemberHistory id={id} />
          </td>
        </tr>
      )}
    </>
  )
}

/** Ranks members for sorting: unhealthy ones first, then idle ones, then new ones. */
function rankOf(member: MemberStatus): number {
  const { state, degraded, sinceMs } = member
  if (state !== 'alive') return { faulty: 0, suspect: 1, left: 6 }[state]
  return degraded ? 2 : isIdle(member) ? 3 : sinceMs < NEW_MS ? 4 : 5
}

function byRank(one: MemberStatus, other: MemberStatus): number {
  return rankOf(one) - rankOf(other) || compare(one.id, other.id)
}

/** Counts the unhealthy members of each zone, which shows whether a whole zone has been lost. */
function AffectedZones({ members }: { readonly members: readonly MemberStatus[] }) {
  const present = members.filter(({ state }) => state !== 'left')
  const zones = [...Map.groupBy(present, ({ zone }) => zone || 'no zone')]
    .map(([zone, all]) => ({ zone, all, unhealthy: all.filter((one) => rankOf(one) < 3).length }))
    .filter(({ unhealthy }) => unhealthy > 0)
    .toSorted((one, other) => other.unhealthy - one.unhealthy || compare(one.zone, other.zone))
  return (
    <span class="quiet">
      {zones.map(({ zone, all, unhealthy }, at) => (
        <>
          {at > 0 && ', '}
          {unhealthy} of {all.length} in <bdi>{zone}</bdi>
        </>
      ))}
    </span>
  )
}

interface MembersProps {
  readonly status: Status
  readonly keys: ReadonlyMap<string, RingKeys>
  readonly pages: Pages
  act(request: ActionRequest): void
}

/** The member table, grouped by zone. Zones with unhealthy members come first. */
export function Members({ status, keys, pages, act }: MembersProps) {
  const { members, rings } = status
  const [open, setOpen] = useState<string>()
  const [search, setSearch] = useState('')
  const [isAll, setAll] = useState(false)
  const found = members.filter(({ id, state, zone = '' }) => {
    return `${id} ${state} ${zone}`.includes(search)
  })
  const rows = found.toSorted(byRank).slice(0, isAll || search !== '' ? MAX_ROWS : ROWS)
  const columns = rings.flatMap((ring) => {
    return (hasLoad(ring) ? [false, true] : [false]).map((isLoad) =>
      columnOf(ring, members, isLoad),
    )
  })
  const hasZones = members.some(({ zone }) => zone !== undefined)
  const liveIn = (name: string): number => {
    return members.filter((one) => isLive(one) && (one.zone ?? '') === name).length
  }
  // In a large cluster, unhealthy members form their own group at the top, regardless of their
  // zone.
  const isLarge = members.length > ROWS
  const byZone = new Map<string | undefined, MemberStatus[]>()
  for (const member of rows) {
    const zone = isLarge && rankOf(member) < 3 ? undefined : (member.zone ?? '')
    byZone.set(zone, [...(byZone.get(zone) ?? []), member])
  }
  const zones = [...byZone].toSorted(([one, [first]], [other, [second]]) => {
    const isUnhealthy = (worst: MemberStatus): number => Number(rankOf(worst) < 3)
    return isUnhealthy(second) - isUnhealthy(first) || compare(one ?? '', other ?? '')
  })
  return (
    <section class="card">
      <h2>Members</h2>
      {columns.length > 0 && (
        <p class="quiet">
          Each bar shows how many slots a member owns
          {rings.some(hasLoad) && ', or its share of the load'}. The line marks its fair share.
          {keys.size > 0 && ' Keys are counted while their worker is running.'}
          {keys.size > 0 &&
            hasTooManyPeers(status) &&
            ` With more than ${MAX_QUERIED_MEMBERS} members, only this member's keys are shown.`}
        </p>
      )}
      {members.length > 12 && (
        <label class="search">
          Search <input value={search} onInput={(event) => setSearch(event.currentTarget.value)} />
        </label>
      )}
      <div class="scroll">
        <table>
          <thead>
            <tr>
              <th scope="col">Member</th>
              <th scope="col">State</th>
              {columns.map(({ ring, isLoad }) => (
                <th scope="col">
                  <bdi>{ring.name}</bdi> {isLoad ? 'load' : ring.slots.toLocaleString('en')}
                </th>
              ))}
              {[...keys.keys()].map((ring) => (
                <th class="number" scope="col">
                  <bdi>{ring}</bdi> keys
                </th>
              ))}
              <th class="number wide" scope="col">
                Round trip
              </th>
            </tr>
          </thead>
          {zones.map(([zone, all]) => (
            <tbody key={zone}>
              {hasZones && (
                <tr class="zone">
                  <th scope="rowgroup" colSpan={3 + columns.length + keys.size}>
                    {zone === undefined ? (
                      <>
                        Needs attention <AffectedZones members={members} />
                      </>
                    ) : (
                      <>
                        <bdi>{zone || 'no zone'}</bdi>{' '}
                        <span class="quiet">{liveIn(zone)} live</span>
                      </>
                    )}
                  </th>
                </tr>
              )}
              {all.map((member) => (
                <Row
                  key={member.id}
                  member={member}
                  status={status}
                  columns={columns}
                  keys={keys}
                  isOpen={open === member.id}
                  toggle={() => setOpen(open === member.id ? undefined : member.id)}
                  pages={pages}
                  act={act}
                />
              ))}
            </tbody>
          ))}
        </table>
      </div>
      {found.length > rows.length && (
        <p>
          {found.length - rows.length} more members are hidden.{' '}
          {rows.length < MAX_ROWS ? (
            <button onClick={() => setAll(true)}>Show more</button>
          ) : (
            'Use the search field to find them.'
          )}
        </p>
      )}
    </section>
  )
}
