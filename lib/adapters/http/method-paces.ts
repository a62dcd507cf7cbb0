import { METHODS } from 'node:http'
import { Pace } from '../../base/pace.js'

/** Measures a handler for each HTTP method, so that quick methods pass the hold of a handoff beside slow ones. */
export class MethodPaces {
  private readonly known = new Map<unknown, Pace>(METHODS.map((method) => [method, new Pace()]))
  /** A fetch-style request can have any method, so the other methods share one entry. */
  private readonly other = new Pace()

  of(method: string | undefined): Pace {
    return this.known.get(method) ?? this.other
  }
}
