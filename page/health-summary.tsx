import { useState } from 'preact/hooks'
import type { ActionRequest } from './actions.tsx'
import { compare, isLive, formatDuration, type Pages, type Status, type Trouble } from './data.ts'
import { Id, Ids, Message } from './id.tsx'
import { MemberHistory } from './members.tsx'

/** More troubles than this are counted only. */
const MAX_PROBLEMS = 6

export function headlineOf({ members, phase, troubles }: Status): string {
  if (troubles.length > 0) return troubles[0].sentence
  const live = members.filter(isLive).length
  const leaving = phase === 'leaving' ? '; this one is leaving' : ''
  return `${live} ${live === 1 ? 'member' : 'members'} live, all well${leaving}.`
}

interface HealthSummaryProps {
  readonly status: Status
  act(request: ActionRequest): void
}

/** Says at one glance whether all is well; if not: what is wrong, since when, what it means, what to do. */
export function HealthSummary({ status, act }: HealthSummaryProps) {
  const { troubles } = status
  const [first, ...more] = troubles
  const drained = status.members.filter((one) => isLive(one) && one.weight === 0)
  const tone = first === undefined ? 'fine' : first.urgent ? 'bad' : 'busy'
  return (
    <section class={`card verdict ${tone}`}>
      <p class="headline">
        <span aria-hidden="true">{{ fine: '✓', busy: '◐', bad: '✕' }[tone]} </span>
        <b role="status">
          <Message text={headlineOf(status)} ids={first?.members ?? []} />
        </b>{' '}
        {first && <Since trouble={first} />}
      </p>
      {first && <Advice trouble={first} act={act} />}
      {more.slice(0, MAX_PROBLEMS - 1).map((trouble) => (
        <div class="more">
          <p>
            <b>
              <Message text={trouble.sentence} ids={trouble.members} />
            </b>{' '}
            <Since trouble={trouble} />
          </p>
          <Advice trouble={trouble} act={act} />
        </div>
      ))}
      {drained.length > 0 && (
        <p>
          <b>Without work:</b> <Ids ids={drained.map(({ id }) => id)} />. Either drained on purpose,
          which <code>gyre weight 1</code> on it ends; or its service is unwell, and its log says
          why.{' '}
          {drained.some(({ id }) => id === status.id) && (
            <button onClick={() => act({ action: 'weight', of: '1' })}>undo the drain…</button>
          )}
        </p>
      )}
      {troubles.length > MAX_PROBLEMS && <p>{troubles.length - MAX_PROBLEMS} more.</p>}
      {status.open && (
        <p>
          <b>Open to the network:</b> any process that reaches a member can join.{' '}
          <code>gyre keygen FILE</code> makes a key, <code>--key-file FILE</code> gives it to a
          member.
        </p>
      )}
    </section>
  )
}

function Since({ trouble: { sinceMs } }: { readonly trouble: Trouble }) {
  if (sinceMs < 1_000) return null
  const at = new Date(Date.now() - sinceMs)
  return (
    <span>
      since {sinceMs > 86_400_000 ? at.toLocaleString() : at.toLocaleTimeString()} (
      {formatDuration(sinceMs)})
    </span>
  )
}

function Advice({
  trouble,
  act,
}: {
  readonly trouble: Trouble
  act(request: ActionRequest): void
}) {
  const { code, effect, help, members } = trouble
  const [why, setWhy] = useState<string>()
  const isOfMembers = code === 'MEMBERS_FAULTY' || code === 'MEMBERS_SUSPECT'
  return (
    <>
      <p>
        <b>For the work:</b> {effect}.
      </p>
      <p>
        <b>What to do:</b> <Message text={help} ids={members} isWhole />.
      </p>
      {isOfMembers && (
        <p>
          {members.slice(0, 3).map((id) => (
            <>
              <button
                aria-expanded={why === id}
                onClick={() => setWhy(why === id ? undefined : id)}
              >
                why <Id id={id} />?
              </button>{' '}
              {code === 'MEMBERS_FAULTY' && members.length === 1 && (
                <>
                  <button onClick={() => act({ action: 'forget', of: id })}>
                    forget <Id id={id} />…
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
  /** Undefined: it has never answered this page. */
  readonly status: Status | undefined
  readonly ageMs: number
  readonly reason: string
  readonly pages: Pages
}

/** Stands in for the verdict when the member itself does not answer. */
export function NoResponse({ status, ageMs, reason, pages }: NoResponseProps) {
  return (
    <section class="card verdict bad">
      <p class="headline">
        <span aria-hidden="true">✕ </span>
        <b role="status">No answer from {status ? <Id id={status.id} /> : 'this member'}</b>{' '}
        {status && `for ${formatDuration(ageMs)}`}
      </p>
      <p>
        {status && 'What you see below is as it was then. '}It hangs, has ended, or cannot be
        reached from here ({reason}).
      </p>
      <p>
        <b>What to do:</b> look from another member{Object.keys(pages).length > 0 && ':'}{' '}
        <Links status={status} pages={pages} />
      </p>
    </section>
  )
}

/** Upper bound on links: a few are enough to go on. */
const MAX_LINKS = 6

/** Links to the pages of members that were live. */
export function Links({ status, pages }: Pick<NoResponseProps, 'status' | 'pages'>) {
  const all = status?.members.filter((one) => isLive(one) && one.id in pages) ?? []
  const live = all.toSorted((one, other) => compare(one.id, other.id))
  return (
    <>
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
