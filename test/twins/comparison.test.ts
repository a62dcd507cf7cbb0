import { readFileSync } from 'node:fs'
import t from 'tap'
import { indexOf, PREVIOUS_RELEASE } from '../released/releases.js'
// @ts-expect-error -- The twin runs have no type declarations.
import { compare, reduce } from './comparison.js'
// @ts-expect-error -- The twin runs have no type declarations.
import { INTENDED_DIFFERENCES, isIntended } from './intended.js'
// @ts-expect-error -- The twin runs have no type declarations.
import { generate, INGREDIENTS, STEPS } from './programs/generator.js'
// @ts-expect-error -- The twin runs have no type declarations.
import { FIXED_PROGRAMS } from './twin-runs.js'

type Figures = Record<string, number>
type Measure = (program: any, seed: number) => Figures

const buildsOf = (old: Measure, current: Measure) => ({
  old: { measure: old },
  new: { measure: current },
})

/** Returns the names of the figures that are worse. Each list has the figures of the four seeds, or one for all. */
async function worse(old: Figures[], current: Figures[]): Promise<string[]> {
  const measureFrom = (runs: Figures[]): Measure => {
    return (_, seed) => runs[(seed - 1) % runs.length]
  }
  const findings = await compare(buildsOf(measureFrom(old), measureFrom(current)), {}, () => true)
  return findings.map(({ figure }: { figure: string }) => figure)
}

const fixedPrograms = Array.from({ length: FIXED_PROGRAMS }, (_, at) => generate(at + 1))

t.test('a figure is worse only if it exceeds both its ratio and its difference', async (t) => {
  const old = { 'store writes': 1_000, 'store reads': 10, 'store listings': 1_000 }
  const current = { 'store writes': 1_201, 'store reads': 30, 'store listings': 1_200 }
  t.same(await worse([old], [current]), ['store writes'])
})

t.test('less work and fewer keys are worse, and so are new failures', async (t) => {
  const old = { 'done call': 100, 'listed all': 20, 'median call': 5 }
  const current = { 'failed call BUSY': 100 }
  t.same(await worse([old], [current]), ['done call', 'listed all', 'failed call BUSY'])
  t.same(await worse([current], [old]), [], 'the opposite change is an improvement')
})

t.test('one seed that is not worse clears a figure', async (t) => {
  const runsOf = (...values: number[]) => values.map((value) => ({ 'median call': value }))
  t.same(await worse(runsOf(10), runsOf(20, 20, 20, 20)), ['median call'])
  t.same(await worse(runsOf(10), runsOf(20, 20, 20, 10)), [])
  t.same(await worse(runsOf(10, 10, 10, 20), runsOf(20)), [])
})

t.test('a program that crashes on both builds does not pass', async (t) => {
  t.same(await worse([{ 'crash typo': 1 }], [{ 'crash typo': 1 }]), [
    'crash typo (in the old build)',
  ])
})

t.test('a program is reduced to the ingredients and steps that cause its finding', async (t) => {
  const isAffected = ({ store, methods }: any): boolean => {
    return store === 'full' && methods.first.includes('nested')
  }
  const builds = buildsOf(
    () => ({}),
    (program) => ({ 'failed in total': isAffected(program) ? 50 : 0 }),
  )
  const smallest = await reduce(
    builds,
    fixedPrograms.find(isAffected),
    'failed in total',
    () => true,
  )
  t.has(smallest, { store: 'full', load: 'sparse', event: 'none', nodes: 1 })
  t.same(Object.values(smallest.methods).flat(), ['nested'])
})

t.test('the fixed programs use every value of every ingredient, and every step', async (t) => {
  const unused = Object.entries<any>(INGREDIENTS).flatMap(([family, ingredients]) => {
    const programs = fixedPrograms.filter((program) => program.family === family)
    return Object.entries<unknown[]>(ingredients).flatMap(([name, values]) => {
      const isUnused = (value: unknown) => !programs.some((program) => program[name] === value)
      return values.filter(isUnused).map((value) => `${family} ${name} ${value}`)
    })
  })
  t.same(unused, [])
  const steps = fixedPrograms.flatMap(({ methods }) => methods?.first ?? [])
  t.same(new Set(steps), new Set(['read', 'write', ...STEPS]))
})

t.test('every intended difference is current, and is described on the upgrade page', async (t) => {
  const page = readFileSync('docs/operations/upgrading.md', 'utf8').replaceAll(/\s+/g, ' ')
  const invalid = INTENDED_DIFFERENCES.filter(({ release, reason, upgradeNote }: any) => {
    return (
      indexOf(release) < indexOf(PREVIOUS_RELEASE) - 1 ||
      !reason ||
      !upgradeNote ||
      !page.includes(upgradeNote)
    )
  })
  t.same(invalid, [])
})

t.test(
  'an intended difference is allowed only for its releases, and with its evidence',
  async (t) => {
    const methods = { first: ['nested', 'destroy'], second: ['grow'], nested: ['read'] }
    const allows = (figure: string, repeats: number, selection?: object): boolean => {
      const runs = [{ [figure]: 100, 'repeats first start': repeats }, { [figure]: 80 }]
      const defaults = { release: '2b62722', allowsRare: true }
      return isIntended({ ...defaults, ...selection }, { store: 'full', methods }, figure, runs)
    }
    t.notOk(allows('done first', 10), 'a refused clean-up is reported')
    t.ok(allows('done first', 60), 'the former successes needed repetitions')
    t.ok(allows('done second', 0), 'the call competes for room')
    t.notOk(allows('done second', 0, { allowsRare: false }), 'CI allows no rare difference')
    t.ok(allows('mostRuns second start', 10), 'the repetitions have fallen in total')
    t.notOk(allows('mostRuns second start', 0), 'a repetition without such a gain is reported')
    t.ok(allows('mostRuns alarm', 0, { release: '752816d' }))
    t.notOk(allows('mostRuns alarm', 0, { release: 'unknown' }))
    t.notOk(allows('mostRuns alarm', 0), 'the entry of an older release does not apply')
  },
)
