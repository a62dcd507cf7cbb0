// The protocol with which a member compares the membership views of all live members.
import { hash32String } from '../../base/hash.js'
import { STATE_NAMES, type StateName } from '../../membership/core/index.js'
import type { Member } from '../members/member.js'
import type { MemberRoster } from '../members/member-roster.js'
import { type Messenger, gatherReplies } from '../messages/messenger.js'

/**
 * The state of each member, by id. Members that have left are omitted, because members that joined
 * later have no record of them.
 */
export type States = Readonly<Record<string, StateName>>

/** A membership view, together with the members that share this view. */
export interface ClusterView {
  readonly observers: readonly string[]
  /**
   * The member states in this view. Undefined if they could not be fetched, or if the view is not
   * among the 20 most common.
   */
  readonly states: States | undefined
}

/** The result of comparing the membership views of all live members. */
export interface Agreement {
  /**
   * The distinct views, with the most common first. If there is only one view, all members agree.
   */
  readonly views: readonly ClusterView[]
  /** The ids of the live members that did not respond. */
  readonly silent: readonly string[]
}

/**
 * The internal topic on which a member requests a peer's membership view, or a hash of that view.
 */
export const VIEW_TOPIC = 'view'
const [HASH, STATES] = [Buffer.from('hash'), Buffer.from('states')]
/** Maximum number of members that are queried concurrently. */
const MAX_CONCURRENCY = 32
const MAX_VIEWS = 20

function statesIn(roster: Pick<MemberRoster, 'all'>): States {
  const present = roster.all().filter(({ state }) => state !== 'left')
  const states = present.map(({ id, state }) => [id, state] as const)
  return Object.fromEntries(states.toSorted(([one], [other]) => (one < other ? -1 : 1)))
}

/** Responds to a request for this member's membership view, or for a hash of that view. */
export function handleViewRequest(
  roster: Pick<MemberRoster, 'all'>,
  question: Uint8Array,
): Uint8Array {
  const entries = Object.entries(statesIn(roster))
  if (STATES.equals(question)) return Buffer.from(JSON.stringify(entries))
  // The hash omits faulty members. A member that joined after a crash has no record of the crashed
  // member, but should still get the same hash as its peers.
  const states = JSON.stringify(entries.filter(([, state]) => state !== 'faulty'))
  return Buffer.from([1, 2].map((seed) => hash32String(states, seed).toString(36)).join('.'))
}

/**
 * Requests a hash of the membership view from every live member, and then fetches each distinct
 * view from one member that holds it.
 */
export async function agree(
  roster: Pick<MemberRoster, 'all' | 'live'>,
  messenger: Pick<Messenger, 'callInternal'>,
): Promise<Agreement> {
  const live = roster.live()
  const ask = async ({ id, isSelf }: Member, question: Uint8Array): Promise<string | undefined> => {
    const answer = isSelf
      ? handleViewRequest(roster, question)
      : await messenger.callInternal(id, VIEW_TOPIC, question).catch(() => undefined)
    return answer && Buffer.from(answer).toString()
  }
  const byHash = new Map<string, Member[]>()
  const silent: string[] = []
  const first = async (member: Member): Promise<readonly [Member, string | undefined]> => {
    return [member, await ask(member, HASH)]
  }
  for await (const [member, hash] of gatherReplies(live, first, MAX_CONCURRENCY, () => {})) {
    if (hash === undefined) silent.push(member.id)
    else byHash.getOrInsert(hash, []).push(member)
  }
  const groups = [...byHash.values()].toSorted((one, other) => other.length - one.length)
  const views = groups.map(async (members, place): Promise<ClusterView> => {
    const asked = members.find(({ isSelf }) => isSelf) ?? members[0]
    const states = place < MAX_VIEWS ? readStates(await ask(asked, STATES)) : undefined
    return { observers: members.map(({ id }) => id).toSorted(), states }
  })
  return { views: await Promise.all(views), silent: silent.toSorted() }
}

function readStates(json: string = ''): States | undefined {
  try {
    const states = JSON.parse(json) as readonly (readonly [string, StateName])[]
    const areStates = states.every(([id, state]) => {
      return typeof id === 'string' && STATE_NAMES.includes(state)
    })
    return areStates ? Object.fromEntries(states) : undefined
  } catch {
    return undefined
  }
}
