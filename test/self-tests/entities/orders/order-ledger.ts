import { forbid } from '../../../../sim/histories/forbid.js'
import type { Amounts, OrderResult } from './shop.js'

/** Records what the clients have seen. It lives outside the cluster, so no fault affects it. */
export class OrderLedger {
  /** The orders and bills whose turn has failed with `CALL_LOST`. */
  readonly lost: Set<string> = new Set()
  /** The orders that were sent as messages. */
  readonly sent: Set<string> = new Set()
  readonly results: Map<string, OrderResult> = new Map()

  /** Returns a message that no shop has handled, if there is one. */
  findUnhandled(booked: Amounts): string | undefined {
    return [...this.sent].find((id) => booked[id] === undefined && !this.lost.has(id))
  }

  /** @throws Error unless the wallets have paid for each order and each bill what its shop has booked */
  audit(wallets: readonly Amounts[], booked: Amounts): void {
    const ids = new Set([booked, ...wallets].flatMap(Object.keys))
    for (const id of ids.union(this.results).difference(this.lost)) {
      const paid = wallets.reduce((sum, one) => sum + (one[id] ?? 0), 0)
      const [amount = 0, result] = [booked[id], this.results.get(id)]
      const outcome = result === undefined ? '' : `, and its client has received "${result}"`
      forbid(
        paid !== amount || (result !== undefined && (result === 'bought') !== amount > 0),
        `money is not conserved: ${id} has paid ${paid}, its shop has booked ${amount}${outcome}`,
      )
    }
  }
}
