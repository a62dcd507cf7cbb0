import { Build } from './build.js'
import { compare, compareTogether, isCost, isSaturated, measure, reduce } from './comparison.js'
import { COMPOSED, generate } from './programs/generator.js'
import { range } from './programs/helpers.js'

/** CI runs the generated programs from 1 to this number. `.ci/run release` continues from there. */
export const FIXED_PROGRAMS = 60

/** The names and the programs that CI compares, apart from the regressions. */
export const CI_PROGRAMS = [
  ...Object.entries(COMPOSED),
  ...range(FIXED_PROGRAMS).map((at) => [at + 1, generate(at + 1)]),
]

/** The seeds of a control differ from those of the old build by this number. */
const CONTROL_SEED_OFFSET = 100

/** Compares programs between two built checkouts. */
export class TwinRuns {
  #all
  #builds
  #saturated = []

  /**
   * @param {object} options
   * @param {string} options.oldFolder
   * @param {string} [options.newFolder] If omitted, the old build is compared with itself on other seeds.
   * @param {object[]} [options.intended] See intended.js.
   * @param {string} [options.cache] See `Build`.
   */
  constructor({ oldFolder, newFolder, intended, cache }) {
    this.#all = [oldFolder, newFolder].filter(Boolean).map((folder) => new Build(folder, cache))
    const [old, current] = this.#all
    const control = { measure: (program, seed) => old.measure(program, seed + CONTROL_SEED_OFFSET) }
    this.#builds = current ? { old, new: current, intended } : { old, new: control }
  }

  /** Returns the findings of a program. If it is saturated, its costs are left to `compareSaturated`. */
  async compare(program, isSelected = () => true) {
    const [old] = await this.measure(program)
    if (!isSaturated(program, old)) return compare(this.#builds, program, isSelected)
    this.#saturated.push(program)
    return compare(this.#builds, program, (figure) => isSelected(figure) && !isCost(figure))
  }

  /** Returns the findings about the costs of the saturated programs that have been compared since the last call. */
  compareSaturated(isSelected = () => true) {
    return compareTogether(this.#builds, this.#saturated.splice(0), isSelected)
  }

  reduce(program, figure) {
    return reduce(this.#builds, program, figure)
  }

  measure(program) {
    return measure(this.#builds, program, 1)
  }

  async close() {
    await Promise.all(this.#all.map((build) => build.close()))
  }
}

const formatValues = (values) => values.map((value) => Number(value.toFixed(1))).join('/')

export function formatFinding({ figure, old, new: current }) {
  return `${figure}: ${formatValues(old)} -> ${formatValues(current)}`
}
