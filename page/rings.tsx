import {
  compare,
  formatSlots,
  isLive,
  type MemberStatus,
  type RingStatus,
  type Status,
} from './data.ts'
import { Id, Ids } from './id.tsx'
import { columnOf, hasLoad } from './members.tsx'
import { WhatIf, WhoOwns } from './ring-questions.tsx'

const REFUSALS: Readonly<Record<string, string>> = {
  memory: 'it is short of memory',
  keys: 'it has not set its list of keys',
  overload: 'it is overloaded',
  trial: 'its latest slots are on trial',
  failures: 'slots have repeatedly done less work there than elsewhere',
}

/** Describes how far the member with the most load exceeds its fair share of the slots or the load. */
function balanceOf(ring: RingStatus, members: readonly MemberStatus[]): string {
  const { owned, fair } = columnOf(ring, members, hasLoad(ring))
  const parts = [...fair].flatMap(([id, due]) => (due > 0 ? [(owned.get(id) ?? 0) / due] : []))
  const percent = Math.round(100 * (Math.max(1, ...parts) - 1))
  if (hasLoad(ring))
    return `The busiest member has ${percent}% more than its fair share of the load.`
  return `The most heavily loaded member owns ${percent}% more than its fair share.`
}

function standingOf({ slots, settled }: RingStatus): string {
  if (slots === 1) return settled ? 'the slot is settled' : 'the slot is moving'
  return settled ? 'all slots are settled' : 'slots are moving'
}

/** Names the owner of a ring's only slot, which is usually a leader. */
function SoleOwner({ ring }: { readonly ring: RingStatus }) {
  const owner = ring.shares.find(({ owned }) => owned > 0)
  return owner ? (
    <p>
      The owner is <Id id={owner.id} />.
    </p>
  ) : null
}

/** Lists the hosts of each version while the hosts of an entity type run different versions. */
function Versions({ ring }: { readonly ring: RingStatus }) {
  const known = ring.shares.filter(({ version }) => version !== undefined)
  const versions = [...Map.groupBy(known, ({ version }) => version as number)]
  return (
    <>
      {versions
        .toSorted(([one], [other]) => one - other)
        .map(([version, hosts]) => {
          const marked = hosts.reduce((sum, { markedSlots = 0 }) => sum + markedSlots, 0)
          const [runs, owns] = hosts.length === 1 ? ['runs', 'owns'] : ['run', 'own']
          return (
            <p key={version}>
              <Ids ids={hosts.map(({ id }) => id)} /> {runs} version {version}
              {marked > 0 && `, and ${owns} ${marked} marked ${marked === 1 ? 'slot' : 'slots'}`}.
            </p>
          )
        })}
    </>
  )
}

function SlowHandlerNote({
  ring: { slowHandlerMs, hasAbortedRuns },
}: {
  readonly ring: RingStatus
}) {
  if (slowHandlerMs === undefined && !hasAbortedRuns) return null
  const finding =
    slowHandlerMs === undefined
      ? 'A handoff has aborted a slow handler or run on this member.'
      : `A handler has taken ${slowHandlerMs} ms on this member, which is longer than a handoff waits.`
  return (
    <p role="note">
      {finding} To let such code finish in a deploy, set or raise the ring's <code>slowestMs</code>{' '}
      option (<code>--slowest</code> for a sidecar).
    </p>
  )
}

/** Shows the rings that only other members have opened. One of those members finds the owner of a key. */
function OtherRings({ status: { members, rings } }: { readonly status: Status }) {
  const names = new Set(members.filter(isLive).flatMap((member) => member.rings ?? []))
  for (const { name } of rings) names.delete(name)
  return (
    <>
      {[...names].toSorted(compare).map((name) => {
        const hosts = members.filter((one) => isLive(one) && one.rings?.includes(name))
        return (
          <section class="card" key={name}>
            <h2>
              Ring <bdi>{name}</bdi>
            </h2>
            <p class="quiet">
              Opened by <Ids ids={hosts.map(({ id }) => id)} />, but not by this member.
            </p>
            <WhoOwns name={name} />
          </section>
        )
      })}
    </>
  )
}

export function Rings({ status }: { readonly status: Status }) {
  const { members, rings, troubles } = status
  return (
    <>
      {rings.map((ring) => {
        const trouble = troubles.find((one) => one.ring === ring.name)
        return (
          <section class="card" key={ring.name}>
            <h2>
              Ring <bdi>{ring.name}</bdi>
            </h2>
            <p role="status" class={trouble === undefined && ring.settled ? 'fine' : 'busy'}>
              {ring.mode}, {formatSlots(ring.slots)}: {trouble ? trouble.message : standingOf(ring)}
            </p>
            {ring.slots === 1 && <SoleOwner ring={ring} />}
            {ring.slots > 1 && ring.slots >= ring.shares.length && (
              <p>{balanceOf(ring, members)}</p>
            )}
            {ring.shares.map(
              ({ id, hotSlot }) =>
                hotSlot !== undefined && (
                  <p key={id}>
                    Slot {hotSlot} on <Id id={id} /> is hot: by itself, it exceeds the member's fair
                    share.
                  </p>
                ),
            )}
            {ring.shares.map(
              ({ id, refusesSlots }) =>
                refusesSlots !== undefined && (
                  <p key={id}>
                    <Id id={id} /> accepts no slots
                    {refusesSlots in REFUSALS && `, because ${REFUSALS[refusesSlots]}`}.
                  </p>
                ),
            )}
            <Versions ring={ring} />
            <SlowHandlerNote ring={ring} />
            {ring.withoutBalance && (
              <p>
                The ring does not balance its load, because the option is off on{' '}
                <Ids ids={ring.withoutBalance} />.
              </p>
            )}
            {ring.voters.length > 0 && (
              <p>
                Voters: <Ids ids={ring.voters} />
              </p>
            )}
            <WhatIf ring={ring} />
            <WhoOwns name={ring.name} />
          </section>
        )
      })}
      <OtherRings status={status} />
    </>
  )
}
