import type { SendingParts } from './probing/packet-sender.js'
import { stateOf, SUSPECT } from './view/status-word.js'
import type { MemberIndex } from './view/directory.js'
import { ProbeOrder } from './view/probe-order.js'

/** Sends rounds of gossip: rumours in packets of their own, to a few members each time. */
export class GossipRounds {
  private readonly order: ProbeOrder
  private readonly parts: SendingParts

  constructor(parts: SendingParts) {
    this.parts = parts
    this.order = new ProbeOrder(parts, { shuffled: false })
  }

  next(now: number): void {
    const { options, membership, gossip, rng, sender } = this.parts
    const { fanout, gossipOrder } = options
    const { liveMembers: living } = membership
    const inTurn = gossipOrder === 'round-robin'
    const count = inTurn ? Math.min(fanout, living.size) : living.sample(fanout, rng)
    for (let i = 0; i < count && gossip.rumours.size > 0; i++) {
      sender.rumours(inTurn ? this.nextRecipient() : (living.picked[i] as MemberIndex))
    }
    gossip.finishRound(now, count)
  }

  /**
   * The member whose turn it is. Where most are suspected, as after a failure of many, those are passed
   * over: they hardly listen, and the others would hear too little of each other to agree.
   */
  private nextRecipient(): MemberIndex {
    const { liveMembers: living, suspicions } = this.parts.membership
    let member = this.order.next()
    if (2 * suspicions.size <= living.size) return member
    for (let i = 0; i < living.size && stateOf(this.parts.table.word(member)) === SUSPECT; i++) {
      member = this.order.next()
    }
    return member
  }
}
