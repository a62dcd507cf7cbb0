import type { Addressed, AgreementMessage, Ballot, Proposal } from './messages.js'
import { type Quorum, QUORUM_RULE } from './quorum-rule.js'
import type { Membership, View } from './view.js'

/** The local replica's attempt to decide the next view. */
interface Attempt {
  readonly ballot: Ballot
  /** The replicas that were live when the attempt started. All of them are asked. */
  readonly asked: readonly string[]
  /** The replicas that have responded in the current phase. */
  responders: string[]
  /** The proposal with the highest ballot that any responder has accepted. */
  highest: Proposal | undefined
  /** The view that is being proposed. Undefined during the first phase. */
  proposed: View | undefined
}

/** What the local replica knows when it evaluates an attempt. */
export interface AgreementContext {
  /** The current view, whose voters decide. */
  readonly view: View | undefined
  readonly membership: Membership
  /** Whether to stop waiting for live replicas that have not responded. */
  readonly isOverdue: boolean
  /** Returns the view to propose if no other view may have been decided. */
  plan(ballot: Ballot, responders: readonly string[]): View | undefined
}

/** The result of an attempt's step. */
interface Progress {
  readonly requests: Addressed[]
  readonly decided?: { readonly view: View; readonly quorum: Quorum }
}

/**
 * Decides the successor of one view with single-decree Paxos. Every replica is an acceptor and can
 * be a proposer. The state is kept only in memory, which is safe because a restarted process has a
 * new name and therefore never votes in place of its predecessor.
 */
export class ViewAgreement {
  private readonly name: string
  private promised: Ballot | undefined
  private accepted: Proposal | undefined
  private attempt: Attempt | undefined

  constructor(name: string) {
    this.name = name
  }

  /** The proposal that this replica accepted last. */
  get acceptedView(): View | undefined {
    return this.accepted?.view
  }

  /** The ballot of the local attempt in progress, if there is one. */
  get ballot(): Ballot | undefined {
    return this.attempt?.ballot
  }

  /** Starts an attempt, and returns the requests to send. */
  start(live: readonly string[]): Addressed[] {
    const ballot = { round: (this.promised?.round ?? 0) + 1, proposer: this.name }
    this.attempt = { ballot, asked: live, responders: [], highest: undefined, proposed: undefined }
    return this.ask({ type: 'prepare', ballot }, live)
  }

  /**
   * Returns a request to which every replica in the same view responds, and that has no effect on
   * any attempt, because attempts start with round 1.
   */
  probe(): AgreementMessage {
    return { type: 'prepare', ballot: { round: 0, proposer: this.name } }
  }

  /** Returns the request of the current phase again, if `peer` has yet to respond to it. */
  repeat(peer: string): Addressed[] {
    const { attempt } = this
    if (!attempt?.asked.includes(peer) || attempt.responders.includes(peer)) return []
    const { ballot, proposed: view } = attempt
    return [
      { to: peer, body: view ? { type: 'accept', ballot, view } : { type: 'prepare', ballot } },
    ]
  }

  /** Handles a message from a replica that has the same view, and returns the response. */
  receive(from: string, message: AgreementMessage): AgreementMessage | undefined {
    const { type, ballot } = message
    if (type === 'promise' || type === 'accepted') return void this.count(from, message)
    if (type === 'rejected') return void this.promise(ballot)
    if (!this.mayVoteFor(ballot)) return { type: 'rejected', ballot: this.promised as Ballot }
    this.promise(ballot)
    if (type === 'prepare') return { type: 'promise', ballot, accepted: this.accepted }
    this.accepted = { ballot, view: message.view }
    return { type: 'accepted', ballot }
  }

  /** Safety rule: an acceptor never votes for a ballot below the one that it has promised. */
  mayVoteFor(ballot: Ballot): boolean {
    return !isHigher(this.promised, ballot)
  }

  /**
   * Moves the attempt forward if enough replicas have responded. Returns the requests of the second
   * phase, or the view once it is decided.
   */
  advance(context: AgreementContext): Progress {
    const { attempt } = this
    if (attempt === undefined) return { requests: [] }
    const { view, membership, isOverdue } = context
    const { ballot, asked, responders, proposed } = attempt
    const isAwaited = (name: string): boolean => !responders.includes(name)
    if (!isOverdue && asked.some((name) => isAwaited(name) && membership.live.includes(name))) {
      return { requests: [] }
    }
    this.attempt = undefined
    // The first view has no voters to decide it, so it needs the consent of every replica.
    if (view === undefined && asked.some(isAwaited)) return { requests: [] }
    const quorum = view ? QUORUM_RULE.evaluate(view, responders, membership) : 'majority'
    if (quorum === undefined) return { requests: [] }
    if (proposed !== undefined) return { requests: [], decided: { view: proposed, quorum } }
    const next = this.inheritedView(attempt.highest) ?? context.plan(ballot, responders)
    if (next === undefined) return { requests: [] }
    this.attempt = { ...attempt, responders: [], proposed: next }
    const requests = this.ask({ type: 'accept', ballot, view: next }, asked)
    // The second phase is already complete if this replica is the only live one.
    return { ...this.advance({ ...context, isOverdue: false }), requests }
  }

  /** Safety rule: a view that may already have been decided is proposed again. */
  inheritedView(highest: Proposal | undefined): View | undefined {
    return highest?.view
  }

  private promise(ballot: Ballot): void {
    if (!isHigher(ballot, this.promised)) return
    this.promised = ballot
    if (isHigher(ballot, this.attempt?.ballot)) this.attempt = undefined
  }

  private count(from: string, message: AgreementMessage): void {
    const { attempt } = this
    if (attempt === undefined || !this.isResponseTo(attempt, message)) return
    if (!attempt.responders.includes(from))
      attempt.responders = [...attempt.responders, from].sort()
    const accepted = message.type === 'promise' ? message.accepted : undefined
    if (isHigher(accepted?.ballot, attempt.highest?.ballot)) attempt.highest = accepted
  }

  /** Safety rule: a response counts only for the ballot and the phase that it answers. */
  isResponseTo({ ballot, proposed }: Attempt, response: AgreementMessage): boolean {
    const expected = proposed === undefined ? 'promise' : 'accepted'
    return response.type === expected && response.ballot.round === ballot.round
  }

  /** Handles a request locally, and addresses it to the other replicas. */
  private ask(body: AgreementMessage, names: readonly string[]): Addressed[] {
    this.receive(this.name, this.receive(this.name, body) as AgreementMessage)
    return names.filter((name) => name !== this.name).map((to) => ({ to, body }))
  }
}

/** Compares two ballots. Every ballot is higher than no ballot. */
function isHigher(one: Ballot | undefined, other: Ballot | undefined): boolean {
  if (one === undefined || other === undefined) return one !== undefined
  return one.round === other.round ? one.proposer > other.proposer : one.round > other.round
}
