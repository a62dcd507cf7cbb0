import type { Cluster, ClusterRing, GyreError, Member, RingPeers } from '../../../index.js'
import type { TaskRule, TaskRules } from '../../definition/task-rule-types.js'
import { type RuleBook, isRuleBook, ruleId } from './rule-book.js'
import type { RuleKeeper } from './rule-keeper.js'

const TOPIC = 'tasks.rules'
/** How long a host may take to obey, and how much longer its response may take. */
export const OBEY_MS = 2_500
const TIMEOUT_MS = OBEY_MS + 500
const RETRY_MS = 100
const PROBLEMS = {
  lost: 'is unreachable, and may still be running (run `gyre forget` if its process has stopped)',
  silent: 'has not responded',
  late: 'is still waiting for the store or for a runner',
} as const

/** Before a host responds, it waits for the starts that are in flight, or for its new shares. */
export type Awaited = 'starts' | 'shares'

type Process = Pick<Member, 'id' | 'instance'>

interface Response {
  readonly obeys: boolean
  readonly rules: readonly TaskRule[]
  /** The other hosts that the responder knows, including those that it has lost. */
  readonly hosts: readonly Process[]
}

interface RuleExchangeDeps {
  readonly cluster: Pick<Cluster, 'processState'>
  readonly ring: ClusterRing
  readonly keeper: RuleKeeper
  /** Resolves with false if this host is still waiting after `OBEY_MS`. */
  readonly settle: (awaited: Awaited) => Promise<boolean>
  /** Returns the rules with this host's tasks. */
  readonly report: () => TaskRule[]
}

/** Sends the book of rules to the other hosts, so that none of them has to poll the store. */
export class RuleExchange {
  /** Stops responding to other members. */
  readonly close: () => void
  private readonly deps: RuleExchangeDeps
  private readonly peers: RingPeers
  /** The revision that each other process has received or is receiving, by its instance id. */
  private sent = new Map<unknown, number>()

  constructor(deps: RuleExchangeDeps) {
    this.deps = deps
    this.peers = deps.ring.peers
    this.close = this.peers.handle(TOPIC, (body) => this.serve(body))
  }

  /**
   * Sends the book to the hosts that may lack it. A new host receives it before any slot, because this
   * method is called after each change of the ring's members.
   */
  spread(): void {
    const { book } = this.deps.keeper
    if (book.revision === 0) return
    const { members } = this.peers
    this.sent = new Map(members.map(({ instance }) => [instance, this.sent.get(instance) ?? 0]))
    for (const { id, instance } of members) {
      if (this.sent.get(instance) === book.revision) continue
      this.sent.set(instance, book.revision)
      this.request(id, { book }, TIMEOUT_MS).catch(({ code }: GyreError) => {
        if (code !== 'NO_HANDLER') this.sent.delete(instance)
      })
    }
  }

  /**
   * Sends the book to every host that any host knows, and adds up their reports. Gossip may not have
   * told this member about a host that has already received slots from another member.
   */
  async survey(awaited?: Awaited): Promise<Omit<TaskRules, 'isChanged'>> {
    const endsAt = this.peers.clock.now() + TIMEOUT_MS
    const rules = new Map<string, TaskRule>()
    const unconfirmed: TaskRules['unconfirmed'][number][] = []
    const visited = new Set<unknown>()
    const visit = async (host: Process): Promise<void> => {
      if (visited.has(host.instance)) return
      visited.add(host.instance)
      const response = await this.requestPatiently(host, awaited, endsAt)
      if (response === undefined) return
      const problem = typeof response === 'string' ? response : !response.obeys && 'late'
      if (problem) unconfirmed.push({ member: host.id, problem: PROBLEMS[problem] })
      if (typeof response === 'string') return
      for (const rule of response.rules) rules.set(ruleId(rule), sum(rules.get(ruleId(rule)), rule))
      await Promise.all(response.hosts.map(visit))
    }
    await Promise.all([this.peers.self, ...this.hosts()].map(visit))
    unconfirmed.sort((one, other) => (one.member < other.member ? -1 : 1))
    return { rules: [...rules.values()], unconfirmed }
  }

  /** Resolves with the response, with the reason for its absence, or with undefined if the host has stopped. */
  private async requestPatiently(
    { id, instance = '' }: Process,
    awaited: Awaited | undefined,
    endsAt: number,
  ): Promise<Response | keyof typeof PROBLEMS | undefined> {
    const { peers, deps } = this
    if (instance === peers.self.instance) return this.obey(deps.keeper.book, awaited)
    for (let isUnhandled = false; ;) {
      const state = deps.cluster.processState(id, instance)
      if (state !== 'live' && state !== 'unknown') return undefined
      if (peers.lostMembers().some(({ member }) => member.instance === instance)) return 'lost'
      // A host that has closed the type has no handler, and starts no tasks.
      if (isUnhandled && !peers.members.some((one) => one.id === id)) return undefined
      const leftMs = Math.ceil(endsAt - peers.clock.now())
      if (leftMs <= 0 || deps.ring.closed) return 'silent'
      try {
        return await this.request(id, { book: deps.keeper.book, awaited }, leftMs)
      } catch (error) {
        isUnhandled = (error as GyreError).code === 'NO_HANDLER'
        await new Promise<void>((resolve) => void peers.clock.after(RETRY_MS, resolve))
      }
    }
  }

  private async request(id: string, request: object, timeoutMs: number): Promise<Response> {
    const body = Buffer.from(JSON.stringify(request))
    return JSON.parse(String(Buffer.from(await this.peers.request(id, TOPIC, body, { timeoutMs }))))
  }

  private async serve(body: Uint8Array): Promise<Uint8Array> {
    const { book, awaited } = JSON.parse(String(Buffer.from(body)))
    if (!isRuleBook(book)) throw new Error('expected the rules of an entity type')
    return Buffer.from(JSON.stringify(await this.obey(book, awaited)))
  }

  private async obey(book: RuleBook, awaited: Awaited | undefined): Promise<Response> {
    const { keeper, settle, report } = this.deps
    keeper.adopt(book)
    const obeys = awaited === undefined || (await settle(awaited))
    return { obeys, rules: report(), hosts: this.hosts() }
  }

  private hosts(): Process[] {
    const lost = this.peers.lostMembers().map(({ member }) => member)
    return [...this.peers.members, ...lost].map(({ id, instance }) => ({ id, instance }))
  }
}

function sum(total: TaskRule | undefined, rule: TaskRule): TaskRule {
  if (total === undefined) return rule
  const runningTasks = total.runningTasks + rule.runningTasks
  return { ...total, runningTasks, waitingTasks: total.waitingTasks + rule.waitingTasks }
}
