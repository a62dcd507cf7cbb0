// This file contains the job. Replace it with your own.

/** The time from the start of one check of a target to the start of the next. */
export const INTERVAL_MS = 10_000
/** A check's signal is aborted after this time, which must be shorter than the interval. */
export const TIMEOUT_MS = 5_000
/** Further checks of a member wait in order, so that an overload delays checks instead of failing them. */
export const MAX_CONCURRENT = 100

/** The outcome of a check. It must be JSON data, and the summary counts each `state`. */
export interface Result {
  readonly state: string
  readonly detail?: string
}

/**
 * A list with an invalid line, such as an error page, is rejected as a whole. A comma or a semicolon is
 * invalid, because a spreadsheet separates its columns with them.
 */
export const isTarget = (line: string): boolean => /^https?:\/\/[^\s,;]{1,2000}$/.test(line)

/** Checks one target. If it throws, the previous result remains, with the state `error`. */
export async function check(target: string, signal: AbortSignal, _last?: Result): Promise<Result> {
  const response = await fetch(target, { signal })
  await response.body?.cancel()
  return { state: response.ok ? 'up' : 'down', detail: `HTTP ${response.status}` }
}

/** Runs on the leader once in each interval, with the number of targets in each state. */
export async function writeSummary(counts: Record<string, number>): Promise<void> {
  console.log(`summary: ${JSON.stringify(counts)}`)
}
