/** Measures one route or HTTP method on this member, so that a handoff can let quick requests pass its hold. */
export class Pace {
  /** The longest time that a request has taken. Undefined until one has finished. */
  longestMs: number | undefined

  record(durationMs: number): void {
    if (durationMs >= (this.longestMs ?? 0)) this.longestMs = durationMs
  }
}
