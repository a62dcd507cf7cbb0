import { readFileSync, rmSync } from 'node:fs'
import t from 'tap'
import { indexOf, PREVIOUS_RELEASE } from '../released/releases.js'
// @ts-expect-error -- The twin runs have no type declarations.
import { amendedCopy, AMENDMENTS } from './amendments.js'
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
  const entries = [...INTENDED_DIFFERENCES, ...AMENDMENTS]
  const invalid = entries.filter(({ release, reason, upgradeNote }: any) => {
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
    const program = { store: 'full', methods: { first: ['nested', 'destroy'], second: ['grow'] } }
    const allows = (release: string, figure: string, refusals = 0): boolean => {
      return isIntended(release, program, figure, [{}, { 'failed first BUSY': refusals }])
    }
    t.ok(allows('752816d', 'done first', 20), 'calls are refused sooner')
    t.notOk(allows('752816d', 'done first'), 'less work without such refusals is reported')
    t.notOk(allows('2b62722', 'done first', 20), 'the entry of an older release does not apply')
    t.ok(allows('752816d', 'bytes sent'), 'the entry of a later release applies')
    t.notOk(allows('unknown', 'bytes sent'))
  },
)

t.test('an amended release explains only the figures in which it is equally bad', async (t) => {
  const worseThan = async (amended: Figures): Promise<string[]> => {
    const builds = buildsOf(
      () => ({ 'done call': 100, 'median call': 10, 'store reads': 500 }),
      () => ({ 'done call': 50, 'median call': 40, 'store reads': 500 }),
    )
    const findings = await compare(
      { ...builds, amended: { measure: () => amended } },
      {},
      () => true,
    )
    return findings.map(({ figure }: { figure: string }) => figure)
  }
  t.same(await worseThan({ 'done call': 50, 'median call': 40, 'store reads': 100 }), [])
  t.same(await worseThan({ 'done call': 50, 'median call': 20 }), ['median call'])
  t.same(await worseThan({ 'crash typo': 1 }), ['crash typo (in the amended build)'])
  t.same(
    await worseThan({ 'done call': 50 }),
    ['median call'],
    'a missing latency explains nothing',
  )
})

t.test('against an older release, an amendment explains only a later change', async (t) => {
  const isReported = async (...reads: (number | 'crash')[]): Promise<boolean> => {
    const [old, unamended, amended, current] = reads.map((count) => {
      return { measure: () => (count === 'crash' ? { 'crash typo': 1 } : { 'store reads': count }) }
    })
    return (await compare({ old, unamended, amended, new: current }, {}, () => true)).length > 0
  }
  t.notOk(await isReported(100, 100, 200, 200), 'the amendment causes the difference')
  t.ok(await isReported(100, 100, 100, 200), 'the amendment has no effect')
  t.ok(await isReported(100, 150, 200, 200), 'the previous release was already worse')
  t.ok(await isReported(100, 115, 115, 130), 'two small changes add up')
  t.ok(await isReported(100, 'crash', 200, 200), 'the previous release crashes')
})

t.test('an amendment changes exactly one place in a copy of the release', async (t) => {
  const folder = t.testdir({
    'package.json': '{}',
    node_modules: {},
    dist: { 'a.js': 'one two two' },
  })
  const amend = (original: string): string => {
    return amendedCopy(folder, [{ file: 'dist/a.js', replacements: [[original, 'new']] }])
  }
  const copy = amend('one')
  t.teardown(() => rmSync(copy, { recursive: true }))
  t.equal(readFileSync(`${copy}/dist/a.js`, 'utf8'), 'new two two')
  t.equal(readFileSync(`${folder}/dist/a.js`, 'utf8'), 'one two two')
  t.throws(() => amend('two'), /found it 2 times/)
  t.throws(() => amend('three'), /found it 0 times/)
})
