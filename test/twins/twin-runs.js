import { rmSync } from 'node:fs'
import { built, nameOf, PREVIOUS_RELEASE } from '../released/releases.js'
import { amendedCopy, AMENDMENTS } from './amendments.js'
import { Build } from './build.js'
import { compare, reduce } from './comparison.js'
import { isIntended } from './intended.js'

/** CI runs the programs from 1 to this number, which take about three minutes. `.ci/run release` continues from there. */
export const FIXED_PROGRAMS = 60

/** The seeds of a control differ from those of the old build by this number. */
const CONTROL_SEED_OFFSET = 100

/** Compares programs between two built checkouts. */
export class TwinRuns {
  #all
  #builds
  #amendedFolder
  /** Selects the intended differences. It is undefined if none is allowed. */
  #release

  /**
   * @param {object} options
   * @param {string} options.oldFolder
   * @param {string} [options.newFolder] If omitted, the old build is compared with itself on other seeds.
   * @param {string} [options.release] The name of the old build, which selects the intended differences.
   * @param {boolean} [options.usesAmendments] Whether a figure must be worse than on the amended previous release too.
   * @param {string} [options.cache] See `Build`.
   */
  constructor({ oldFolder, newFolder, release, usesAmendments, cache }) {
    const previous = nameOf(PREVIOUS_RELEASE)
    const amendments = AMENDMENTS.filter((amendment) => amendment.release === previous)
    const folders = [oldFolder, newFolder].filter(Boolean)
    if (newFolder && usesAmendments && amendments.length > 0) {
      this.#amendedFolder = amendedCopy(built(previous), amendments)
      folders.push(this.#amendedFolder)
      if (release !== previous) folders.push(built(previous))
    }
    this.#all = folders.map((folder) => new Build(folder, cache))
    const [old, current, amended, unamended] = this.#all
    const control = { measure: (program, seed) => old.measure(program, seed + CONTROL_SEED_OFFSET) }
    this.#builds = { old, amended, unamended, new: current ?? control }
    this.#release = current && release
  }

  /** Returns the findings of a program, except for the intended differences. */
  async compare(program, isSelected = () => true) {
    const runs = await this.measure(program)
    return compare(this.#builds, program, (figure) => {
      return isSelected(figure) && !this.#isIntended(program, figure, runs)
    })
  }

  reduce(program, figure) {
    return reduce(this.#builds, program, figure, async (other) => {
      return !this.#isIntended(other, figure, await this.measure(other))
    })
  }

  /** Returns the figures of the first seed, for the old and the new build. */
  async measure(program) {
    return [await this.#builds.old.measure(program, 1), await this.#builds.new.measure(program, 1)]
  }

  async close() {
    await Promise.all(this.#all.map((build) => build.close()))
    if (this.#amendedFolder) rmSync(this.#amendedFolder, { recursive: true })
  }

  #isIntended(program, figure, runs) {
    return this.#release !== undefined && isIntended(this.#release, program, figure, runs)
  }
}

const formatValues = (values) => values.map((value) => Number(value.toFixed(1))).join('/')

export function formatFinding({ figure, old, amended = [], new: current }) {
  const note = amended.length > 0 ? ` (amended: ${formatValues(amended)})` : ''
  return `${figure}: ${formatValues(old)}${note} -> ${formatValues(current)}`
}
