import type { Disturbances, JournalProcess } from './journal-service.js'
import type { LostCall } from './workload.js'

/** How long a caller may still send to a killed process, and to a process whose host has vanished. */
const [RESET_MS, DETECTION_MS] = [100, 10_000]

interface GroundTruth {
  readonly processes: readonly Pick<JournalProcess, 'endedAtMs' | 'hasVanished' | 'hasLeft'>[]
  readonly disturbances: Disturbances
}

/** Describes a call that has blamed two owners, although fewer than two died or hung during it. */
export function findWronglyLostCall(
  calls: readonly LostCall[],
  { processes, disturbances }: GroundTruth,
): string | undefined {
  for (const { error, fromMs, untilMs } of calls) {
    const deaths = processes.filter(({ endedAtMs = Infinity, hasVanished, hasLeft }) => {
      const noticedAtMs = endedAtMs + (hasVanished ? DETECTION_MS : RESET_MS)
      return !hasLeft && endedAtMs <= untilMs && noticedAtMs >= fromMs
    })
    const faults = deaths.length + disturbances.countHangs(fromMs, untilMs)
    if (faults >= 2) continue
    return `a call from ${fromMs} to ${untilMs} ms has failed after ${faults} crashes: ${error}`
  }
  return undefined
}
