import { useRef, useState } from 'preact/hooks'
import { pausedSchedulesCaveat } from '../lib/base/status/schedule-state.ts'
import { KEPT_SLOTS, keptRings, pausedTypesCaveat } from '../lib/base/status/status-caveats.ts'
import { type ActionRequest, undoDrain } from './actions.tsx'
import {
  compare,
  isLive,
  isWithdrawn,
  formatDuration,
  type Pages,
  type Status,
  type Trouble,
} from './data.ts'
import { FAILURES, type FigureHistory, pausedTypes } from './entity-figures.ts'
import { HelpText } from './help-text.tsx'
import { Id, Ids, Message } from './id.tsx'
import { IdleMembers } from './idle-members.tsx'
import { MemberHistory } from './members.tsx'
import { hasTooManyPeers } from './peers.ts'
import type { RingKeys } from './running-keys.ts'
import { schedulesOf } from './schedules.tsx'

/** Maximum number of problems that are shown in full. The rest are only counted. */
const MAX_PROBLEMS = 6

/** Lists the members that own slots of a ring, but have not set its list of keys. */
function membersWithoutList(keys: Findings['keys']): { ring: string; ids: string[] }[] {
  return [...keys].flatMap(([ring, counts]) => {
    const ids = [...counts.keys()].filter((id) => counts.get(id) === 'no list')
    return ids.length > 0 ? [{ ring, ids }] : []
  })
}

/** Returns what keeps a cluster without problems from being entirely well, or undefined. */
function caveatOf({ status, keys, figures }: Findings): string | undefined {
  const withdrawn = status.members.filter(isWithdrawn).length
  if (withdrawn > 0)
    return `${withdrawn} ${withdrawn === 1 ? 'member has' : 'members have'} withdrawn`
  if (membersWithoutList(keys).length > 0) return 'a list of keys is missing'
  if (keptRings(status.rings).length > 0) return KEPT_SLOTS
  if (figures.error !== undefined) return 'the health of the entities is unknown'
  const paused = pausedTypes(figures)
  if (paused.length > 0) return pausedTypesCaveat(paused)
  return pausedSchedulesCaveat(schedulesOf(status, figures))
}

export function headlineOf(findings: Findings): string {
  const { members, phase, troubles } = findings.status
  if (troubles.length > 0) return troubles[0].message
  const live = members.filter(isLive).length
  const leaving = phase === 'leaving' ? '; this member is leaving' : ''
  const caveat = caveatOf(findings)
  const scope = hasTooManyPeers(findings.status) ? ' known to this member' : ''
  const verdict = `no problems${scope}${caveat === undefined ? '' : `, but ${caveat}`}`
  return `${live} ${live === 1 ? 'member' : 'members'} alive, ${verdict}${leaving}.`
}

/** Everything on which the verdict depends. */
interface Findings {
  readonly status: Status
  readonly keys: ReadonlyMap<string, RingKeys>
  readonly figures: FigureHistory
}

interface HealthSummaryProps extends Findings {
  readonly pages: Pages
  act(request: ActionRequest): void
  /** Opens the keys of an entity type. */
  showType(type: string): void
}

/**
 * Summarises the cluster's health. Each problem is shown with its duration, its impact and advice.
 */
export function HealthSummary({ pages, act, showType, ...findings }: HealthSummaryProps) {
  const { status, keys } = findings
  const { troubles } = status
  const [first, ...more] = troubles
  const drained = status.members.filter((one) => isLive(one) && one.weight === 0)
  const withoutList = membersWithoutList(keys)
  const isFine = first === undefined && caveatOf(findings) === undefined
  const tone = isFine ? 'fine' : first?.urgent ? 'bad' : 'busy'
  return (
    <section class={`card verdict ${tone}`}>
      <p class="headline">
        <span aria-hidden="true">{{ fine: '✓', busy: '◐', bad: '✕' }[tone]} </span>
        <b role="status">
          <Message text={headlineOf(findings)} ids={first?.members ?? []} />
        </b>{' '}
        {first && <Since trouble={first} />}
      </p>
      {first && <Advice trouble={first} act={act} showType={showType} />}
      {more.slice(0, MAX_PROBLEMS - 1).map((trouble) => (
        <div class="more">
          <p>
            <b>
              <Message text={trouble.message} ids={trouble.members} />
            </b>{' '}
            <Since trouble={trouble} />
          </p>
          <Advice trouble={trouble} act={act} showType={showType} />
        </div>
      ))}
      {withoutList.map(({ ring, ids }) => (
        <p class="more">
          <b>
            No list of keys has been set on <Ids ids={ids} />
          </b>
          , so the keys of ring <bdi>{ring}</bdi> in {ids.length > 1 ? 'their' : 'its'} slots have
          no workers. Load the list before opening the ring, and then call <code>eachKey</code> and{' '}
          <code>set</code>.
        </p>
      ))}
      <IdleMembers status={status} pages={pages} />
      {drained.length > 0 && (
        <p>
          <b>Weight 0:</b> <Ids ids={drained.map(({ id }) => id)} />. If a member was drained,
          restore it with <code>gyre weight N</code>. Otherwise, its service is unhealthy, so check
          the agent's log.{' '}
          {drained.some(({ id }) => id === status.id) && (
            <button onClick={() => act(undoDrain(status))}>Undo drain…</button>
          )}
        </p>
      )}
      {troubles.length > MAX_PROBLEMS && (
        <p>{troubles.length - MAX_PROBLEMS} more problems are not shown.</p>
      )}
      {status.open && (
        <p>
          <b>Open to the network:</b> any process that can reach a member can join the cluster.
          Create a key with <code>gyre keygen FILE</code> and pass it to each member with{' '}
          <code>--key-file FILE</code>.
        </p>
      )}
    </section>
  )
}

/** How old the age of a problem can be when the page shows it. */
const MAX_LAG_MS = 5_000

function Since({ trouble: { code, message, sinceMs } }: { readonly trouble: Trouble }) {
  // Each render yields a slightly different start, which would make the displayed time flicker.
  const estimate = { problem: code + message, ms: Date.now() - sinceMs }
  const start = useRef(estimate)
  const { problem, ms } = start.current
  if (problem !== estimate.problem || Math.abs(ms - estimate.ms) > MAX_LAG_MS)
    start.current = estimate
  if (sinceMs < 1_000) return null
  const at = new Date(start.current.ms)
  return (
    <span>
      since {sinceMs > 86_400_000 ? at.toLocaleString() : at.toLocaleTimeString()} (
      {formatDuration(sinceMs)})
    </span>
  )
}

const withoutFullStop = (text: string): string => text.replace(/\.$/, '')

function Advice({
  trouble,
  act,
  showType,
}: Pick<HealthSummaryProps, 'act' | 'showType'> & { readonly trouble: Trouble }) {
  const { code, effect, help, members, ring, details } = trouble
  const [why, setWhy] = useState<string>()
  const isOfMembers = code === 'MEMBERS_FAULTY' || code === 'MEMBERS_SUSPECT'
  return (
    <>
      {details && <p>{details}</p>}
      <p>
        <b>Impact:</b> {withoutFullStop(effect)}.
      </p>
      <p>
        <b>What to do:</b> <HelpText text={withoutFullStop(help)} ids={members} />.
      </p>
      {code in FAILURES && ring !== undefined && (
        <p>
          {/* If the problems change places, a click or the focus must not pass to another type. */}
          <button key={ring} onClick={() => showType(ring)}>
            Show the failing keys of <bdi>{ring}</bdi>
          </button>
        </p>
      )}
      {isOfMembers && (
        <p>
          {members.slice(0, 3).map((id) => (
            <>
              <button
                aria-expanded={why === id}
                onClick={() => setWhy(why === id ? undefined : id)}
              >
                Show events for <Id id={id} />
              </button>{' '}
              {code === 'MEMBERS_FAULTY' && members.length === 1 && (
                <>
                  <button onClick={() => act({ action: 'forget', of: id })}>
                    Forget <Id id={id} />…
                  </button>{' '}
                </>
              )}
            </>
          ))}
        </p>
      )}
      {why !== undefined && members.includes(why) && <MemberHistory id={why} />}
    </>
  )
}

interface NoResponseProps {
  /** The last known status, or undefined if the member has never responded. */
  readonly status: Status | undefined
  readonly ageMs: number
  readonly reason: string
  readonly pages: Pages
}

/** Replaces the health summary while the member that serves this page is not responding. */
export function NoResponse({ status, ageMs, reason, pages }: NoResponseProps) {
  return (
    <section class="card verdict bad">
      <p class="headline">
        <span aria-hidden="true">✕ </span>
        <b role="status">No response from {status ? <Id id={status.id} /> : 'this member'}</b>{' '}
        {status && `for ${formatDuration(ageMs)}`}
      </p>
      <p>
        {status && 'The last known status is shown below. '}The member is not responding, has
        stopped, or is unreachable from this browser ({reason}).
      </p>
      <p>
        <b>What to do:</b> open the status page of another member
        <Links lead=":" status={status} pages={pages} />
      </p>
    </section>
  )
}

/** Stays in view while the user scrolls through a status that is no longer refreshed. */
export function StaleNotice({ id, ageMs }: { readonly id: string; readonly ageMs: number }) {
  return (
    <p class="stale">
      Outdated: <Id id={id} /> last responded {formatDuration(ageMs)} ago.
    </p>
  )
}

/** Maximum number of links to other members' status pages. */
const MAX_LINKS = 6

interface LinksProps extends Pick<NoResponseProps, 'status' | 'pages'> {
  /** The text before the links. It is omitted if there is no link. */
  readonly lead: string
}

/** Links to the status pages of the members that were last known to be live. */
export function Links({ lead, status, pages }: LinksProps) {
  const all = status?.members.filter((one) => isLive(one) && one.id in pages) ?? []
  const live = all.toSorted((one, other) => compare(one.id, other.id))
  return (
    <>
      {live.length > 0 && `${lead} `}
      {live.slice(0, MAX_LINKS).map(({ id }) => (
        <>
          <a href={pages[id]}>
            <Id id={id} />
          </a>{' '}
        </>
      ))}
    </>
  )
}
