import { forbid } from '../../../../sim/histories/forbid.js'

/** What a client wants, however often it sends the request. */
export interface Request {
  readonly id: string
  readonly key: string
  readonly method: 'record' | 'bill' | 'decline' | 'open' | 'close'
  /** The entity whose total the request increments, if there is one. */
  readonly counter: string | undefined
}

/** Records what the clients have seen. It lives outside the cluster, so no fault affects it. */
export class CallLedger {
  readonly requests: Request[] = []
  private readonly outcomes = new Map<Request, string>()

  /** @throws Error if the request has had another outcome before */
  received(request: Request, outcome: string): void {
    const first = this.outcomes.get(request) ?? outcome
    const { id, key, method } = request
    forbid(
      first !== outcome,
      `the id ${id} of ${key}.${method}() had the outcome ${first}, and then ${outcome}`,
    )
    this.outcomes.set(request, outcome)
  }

  /** @throws Error unless each request has incremented its counter exactly once */
  audit(counter: string, total: number): void {
    const requests = this.requests.filter((one) => one.counter === counter)
    const receipts = new Set(requests.map((one) => Number.parseInt(`${this.outcomes.get(one)}`)))
    forbid(
      total !== requests.length || receipts.size !== total,
      `${counter} has counted ${total} for ${requests.length} requests with ${receipts.size} receipts`,
    )
  }
}
