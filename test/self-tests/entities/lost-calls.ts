import type { Disturbances, JournalProcess } from './journal-service.js'
import type { LostCall } from './workload.js'

/** How long a caller may still send to a killed process, and to a process whose host has vanished. */
const [RESET_MS, DETECTION_MS] = [100, 10_000]

interface Process extends Pick<JournalProcess, 'endedAtMs' | 'hasVanished' | 'hasLeft'> {
  readonly cluster: { readonly id: string }
}

interface GroundTruth {
  readonly processes: readonly Process[]
  readonly disturbances: Disturbances
}

/**
 * Describes a call that has blamed two owners, although fewer than two died or hung during it, or
 * although an owner that it names did neither.
 */
export function findWronglyLostCall(
  calls: readonly LostCall[],
  { processes, disturbances }: GroundTruth,
): string | undefined {
  for (const { error, fromMs, untilMs } of calls) {
    const deaths = processes.filter(({ endedAtMs = Infinity, hasVanished, hasLeft }) => {
      const noticedAtMs = endedAtMs + (hasVanished ? DETECTION_MS : RESET_MS)
      return !hasLeft && endedAtMs <= untilMs && noticedAtMs >= fromMs
    })
    const hangs = disturbances.countHangs(fromMs, untilMs)
    const faults = deaths.length + hangs
    const call = `a call from ${fromMs} to ${untilMs} ms`
    if (faults < 2) return `${call} has failed after ${faults} crashes: ${error}`
    const blamed = error.split('(including')[1].match(/(?<=")[\w-]+(?=")/g) as string[]
    const survivors = blamed.filter((id) => !deaths.some(({ cluster }) => cluster.id === id))
    if (survivors.length > hangs) return `${call} has blamed an owner that did not crash: ${error}`
  }
  return undefined
}
