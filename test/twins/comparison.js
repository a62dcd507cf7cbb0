import { simplify } from './programs/generator.js'

const SEEDS = [1, 2, 3, 4]

/**
 * For each kind of figure, the ratio and the difference that a change must both exceed. Never widen
 * a tolerance. List an intended difference in intended.js instead.
 */
const TOLERANCES = {
  done: { ratio: 1.1, difference: 3, isMoreBetter: true },
  listed: { ratio: 1.1, difference: 1, isMoreBetter: true },
  store: { ratio: 1.2, difference: 20 },
  bytes: { ratio: 1.2, difference: 10_000 },
  failed: { ratio: 1.25, difference: 5 },
  starts: { ratio: 1.25, difference: 5 },
  faults: { ratio: 1.5, difference: 5 },
  repeats: { ratio: 1.5, difference: 5 },
  mostRuns: { ratio: 1.5, difference: 2 },
  median: { ratio: 1.25, difference: 1, isLatency: true },
  longest: { ratio: 1.5, difference: 250, isLatency: true },
  problem: { ratio: 1, difference: 0 },
  crash: { ratio: 1, difference: 0 },
}

const toleranceOf = (figure) => TOLERANCES[figure.split(' ')[0]]
const valuesOf = (figure, runs) => runs.map((figures) => figures[figure] ?? 0)
const crashOf = (figures) => Object.keys(figures).find((figure) => figure.startsWith('crash'))

function crashFinding(runs, build) {
  return { figure: `${crashOf(runs.at(-1))} (in the ${build} build)`, old: [1], new: [] }
}

/** Work that never finishes has no latency. The figure `done` reports such work. */
function lacksLatency(figure, runs) {
  return toleranceOf(figure).isLatency && !runs.every((figures) => figure in figures)
}

/** Returns whether the best run of the new build is worse than the worst run of the old build. */
export function isWorse(figure, oldRuns, newRuns) {
  const { ratio, difference, isMoreBetter } = toleranceOf(figure)
  if (lacksLatency(figure, [...oldRuns, ...newRuns])) return false
  const [lower, higher] = isMoreBetter ? [newRuns, oldRuns] : [oldRuns, newRuns]
  const low = Math.max(...valuesOf(figure, lower))
  const high = Math.min(...valuesOf(figure, higher))
  return high > ratio * low && high - low > difference
}

/**
 * Returns a finding for each selected figure that is worse on all seeds. Most programs need only the
 * first seed, because a further seed can only clear a figure. With `builds.amended`, the figure must
 * also be worse than on that build. If the amended release is newer than the old one, `builds.unamended`
 * is its original, and only a figure that has become worse after that release can be explained.
 */
export async function compare(builds, program, isSelected) {
  const oldRuns = []
  const newRuns = []
  const amendedRuns = []
  const unamendedRuns = []
  let suspects
  for (const seed of SEEDS) {
    oldRuns.push(await builds.old.measure(program, seed))
    newRuns.push(await builds.new.measure(program, seed))
    // Two runs that crash alike would otherwise pass without having tested anything.
    if (crashOf(oldRuns.at(-1))) return [crashFinding(oldRuns, 'old')]
    suspects ??= Object.keys({ ...oldRuns[0], ...newRuns[0] }).filter(isSelected)
    suspects = suspects.filter((figure) => isWorse(figure, oldRuns, newRuns))
    if (suspects.length > 0 && builds.amended !== undefined) {
      amendedRuns.push(await builds.amended.measure(program, seed))
      // A run that has crashed has done little work, and so would clear any figure.
      if (crashOf(amendedRuns.at(-1))) return [crashFinding(amendedRuns, 'amended')]
      unamendedRuns.push((await builds.unamended?.measure(program, seed)) ?? oldRuns.at(-1))
      if (crashOf(unamendedRuns.at(-1))) return [crashFinding(unamendedRuns, 'unamended')]
      suspects = suspects.filter((figure) => {
        const isRecent =
          isWorse(figure, unamendedRuns, newRuns) && !isWorse(figure, oldRuns, unamendedRuns)
        if (!isRecent) return true
        return lacksLatency(figure, amendedRuns) || isWorse(figure, amendedRuns, newRuns)
      })
    }
    if (suspects.length === 0) break
  }
  return suspects.map((figure) => {
    const [old, amended] = [oldRuns, amendedRuns].map((runs) => valuesOf(figure, runs))
    return { figure, old, amended, new: valuesOf(figure, newRuns) }
  })
}

/** Returns a simpler program in which the figure is still worse, and which `isAllowed` accepts. */
export async function reduce(builds, program, figure, isAllowed) {
  // A removal that has failed once is not tried again, because each attempt takes up to eight runs.
  const needed = new Set()
  let smallest = program
  for (;;) {
    const [removed, candidate] = [...simplify(smallest)].find(([name]) => !needed.has(name)) ?? []
    if (candidate === undefined) return smallest
    const isCompared = await isAllowed(candidate)
    const isSelected = (other) => other === figure && isCompared
    const findings = await compare(builds, candidate, isSelected)
    if (findings.some((finding) => finding.figure === figure)) smallest = candidate
    else needed.add(removed)
  }
}
