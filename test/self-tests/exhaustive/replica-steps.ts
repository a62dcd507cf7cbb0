import {
  type Loss,
  type Membership,
  type Message,
  type Operation,
  Replica,
  type View,
} from '../../../lib/entities/stores/replication/index.js'
import type { Interned, Interner } from './interner.js'
import { copyOf, type Shared } from './snapshot.js'

/** The only key of the model. */
export const KEY = 'key'

/** A message in transit. */
export interface Packet {
  readonly from: string
  readonly to: string
  readonly message: Message
}

/** An operation, with the number by which the ledger knows it. */
export type NumberedOperation = Operation & { readonly id: number }

/** Everything that can happen to a replica. */
export type Input =
  | Packet
  | { readonly membership: Membership }
  | { readonly operation: NumberedOperation }
  | { readonly timer: 'timeout' | 'sync' }
  | { readonly resendTo: string }

/** A replica's change from one view to another. */
export interface Adoption {
  readonly name: string
  readonly old: View | undefined
  readonly view: View
  /** Whether this replica has decided the view, instead of learning it from another replica. */
  readonly isDecision: boolean
  /** Whether the replica was a holder in the old view and had a row. */
  readonly hadRow: boolean
  readonly reported: readonly Loss['reason'][]
}

/** The result of one input. */
export interface Step {
  readonly replica: Interned<Replica>
  readonly packets: readonly Interned<Packet>[]
  readonly finished: readonly NumberedOperation[]
  readonly adoptions: readonly Adoption[]
}

/**
 * Runs the real `Replica` on inputs, without modifying it. A search meets the same pair of replica
 * and input in very many states, so each pair is computed only once.
 */
export class ReplicaSteps {
  private readonly interner: Interner
  private readonly steps = new Map<number, Step>()
  /** Views, messages and memberships are immutable, so the copies of a replica share them. */
  private readonly shared: Shared = new WeakSet()

  constructor(interner: Interner) {
    this.interner = interner
  }

  step(replica: Interned<Replica>, input: Interned<Input>): Step {
    const key = replica.id * 2 ** 26 + input.id
    let step = this.steps.get(key)
    if (step === undefined) this.steps.set(key, (step = this.compute(replica.value, input.value)))
    return step
  }

  private compute(before: Replica, input: Input): Step {
    const replica = copyOf(before, this.shared)
    const adoptions = recordAdoptions(replica, () => this.apply(replica, input))
    if (replica.needsFlush) replica.flush()
    const { messages, finished, losses } = replica.outbox
    const packets = messages.splice(0).map(({ to, message }) => {
      return this.interner.intern({ from: replica.name, to, message })
    })
    const operations = finished.splice(0) as NumberedOperation[]
    losses.length = 0
    return { replica: this.interner.intern(replica), packets, finished: operations, adoptions }
  }

  private apply(replica: Replica, input: Input): void {
    if ('membership' in input) {
      this.shared.add(input.membership)
      replica.setMembership(input.membership)
    } else if ('operation' in input) replica.execute({ ...input.operation })
    else if ('timer' in input) replica[input.timer]()
    else if ('resendTo' in input) replica.resend(input.resendTo)
    else {
      const { body } = input.message
      if ('view' in body) this.shared.add(body.view)
      const message = replica.receive(input.from, input.message)
      if (message !== undefined) replica.outbox.messages.push({ to: input.from, message })
    }
    if (replica.view !== undefined) this.shared.add(replica.view)
  }
}

/** Observes `adopt`, because a replica can pass through several views during one input. */
function recordAdoptions(replica: Replica, act: () => void): Adoption[] {
  const adopt = replica['adopt']
  const adoptions: Adoption[] = []
  const { losses } = replica.outbox
  replica['adopt'] = (view: View, isDecision: boolean = false): void => {
    const old = replica.view
    const isHolder = old?.slots[0].holders.includes(replica.name) === true
    // A possible loss is reported just before the view that causes it is adopted.
    const earlier = losses.length - Number(losses.at(-1)?.reason === 'uncertain')
    const reported: Loss['reason'][] = []
    adoptions.push({
      name: replica.name,
      old,
      view,
      isDecision,
      hadRow: isHolder && replica.rows[0].size > 0,
      reported,
    })
    adopt.call(replica, view, isDecision)
    reported.push(...losses.splice(earlier).map(({ reason }) => reason))
  }
  act()
  Reflect.deleteProperty(replica, 'adopt')
  return adoptions
}
