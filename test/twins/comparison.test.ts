import t from 'tap'
// @ts-expect-error -- The twin runs have no type declarations.
import { compare, compareTogether, isSaturated, mustBeRepaired, reduce } from './comparison.js'
// @ts-expect-error -- The twin runs have no type declarations.
import { INTENDED_DIFFERENCES } from './intended.js'
// @ts-expect-error -- The twin runs have no type declarations.
import { INGREDIENTS, STEPS } from './programs/generator.js'
// @ts-expect-error -- The twin runs have no type declarations.
import { CI_PROGRAMS } from './twin-runs.js'

type Figures = Record<string, number>
type Measure = (program: any, seed: number) => Figures

const buildsOf = (old: Measure, current: Measure) => ({
  old: { measure: old },
  new: { measure: current },
})

/** Returns the names of the figures that are worse. Each list has the figures of the four seeds, or one for all. */
async function worse(
  old: Figures[],
  current: Figures[],
  intended: object[] = [],
): Promise<string[]> {
  const measureFrom = (runs: Figures[]): Measure => {
    return (_, seed) => runs[(seed - 1) % runs.length]
  }
  const findings = await compare(
    { ...buildsOf(measureFrom(old), measureFrom(current)), intended },
    {},
    () => true,
  )
  return findings.map(({ figure }: { figure: string }) => figure)
}

const fixedPrograms = CI_PROGRAMS.map(([, program]: any) => program)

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

t.test('a slow success is not worse than the failure that it replaces', async (t) => {
  const [fast, slow] = [{ 'longest call': 5 }, { 'longest call': 2_000 }]
  const failure = { 'failed call BUSY': 1 }
  t.same(await worse([{ ...fast, ...failure }], [slow]), [])
  t.same(await worse([{ ...fast, ...failure }], [{ 'longest call': 5_001 }]), ['longest call'])
  t.same(await worse([{ ...fast, ...failure }], [{ ...slow, ...failure }]), ['longest call'])
  t.same(await worse([{ ...fast, 'failed other BUSY': 1 }], [slow]), ['longest call'])
  t.same(await worse([{ 'median call': 5, ...failure }], [{ 'median call': 50 }]), ['median call'])
})

t.test('one seed that is not worse clears a figure', async (t) => {
  const runsOf = (...values: number[]) => values.map((value) => ({ 'median call': value }))
  t.same(await worse(runsOf(10), runsOf(20, 20, 20, 20)), ['median call'])
  t.same(await worse(runsOf(10), runsOf(20, 20, 20, 10)), [])
  t.same(await worse(runsOf(10, 10, 10, 20), runsOf(20)), [])
})

t.test('a program that crashes on both builds does not pass', async (t) => {
  t.same(await worse([{ 'crash typo': 1 }], [{ 'crash typo': 1 }]), ['crash typo'])
})

t.test('a program is reduced to the ingredients and steps that cause its finding', async (t) => {
  const isAffected = ({ store, methods }: any): boolean => {
    return store === 'full' && methods.first.includes('nested')
  }
  const builds = buildsOf(
    () => ({}),
    (program) => ({ 'failed in total': isAffected(program) ? 50 : 0 }),
  )
  const smallest = await reduce(builds, fixedPrograms.find(isAffected), 'failed in total')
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

t.test('a crash or a new violation counts even if only one seed shows it', async (t) => {
  for (const figure of ['crash typo', 'missing writes']) {
    t.same(await worse([{}], [{ [figure]: 1 }, {}]), [figure])
    t.same(await worse([{}], [{ 'store reads': 99 }, { [figure]: 1 }]), [figure], 'on a later seed')
  }
})

t.test('a violation that the old build shows too must be worse on all seeds', async (t) => {
  const runsOf = (...counts: number[]) =>
    counts.map((count) => (count ? { 'stale state': count } : {}))
  t.same(await worse(runsOf(0, 0, 0, 0, 0, 1), runsOf(3, 0)), [])
  t.same(await worse(runsOf(0, 1), runsOf(3)), ['stale state'])
})

t.test('a fresh program fails only on a crash, a broken guarantee or a clear loss', async (t) => {
  for (const [figure, old, current, fails] of [
    ['crash typo', [1], [1], true],
    ['missing writes', [0, 0], [0, 1], true],
    ['missing messages', [2, 0], [4, 5], false],
    ['missing messages', [2, 0], [13, 20], true],
    ['failed in total', [0, 0], [10, 30], false],
    ['failed in total', [0, 0], [11, 30], true],
    ['failed in total', [100], [200], false],
    ['failed forward BUSY', [0], [500], false],
    ['lost carried writes', [0], [11], true],
    ['done forward', [100], [49], true],
    ['done forward', [100], [80], false],
    ['longest forward', [5], [5_000], false],
    ['store reads', [100], [900], false],
  ]) {
    t.equal(mustBeRepaired({ figure, old, new: current }), fails, `${figure}: ${old} -> ${current}`)
  }
})

t.test('an intended difference covers one figure of some programs, up to its size', async (t) => {
  const old = [{ 'store reads': 100, 'store writes': 100 }]
  const entry = { figures: /^store reads/, increase: () => 80, appliesTo: () => true }
  t.same(await worse(old, [{ 'store reads': 200, 'store writes': 200 }], [entry]), ['store writes'])
  t.same(await worse(old, [{ 'store reads': 201 }], [entry]), ['store reads'])
  t.same(await worse(old, [{ 'store reads': 200 }], [{ ...entry, appliesTo: () => false }]), [
    'store reads',
  ])
  for (const { figures, reason, increase } of INTENDED_DIFFERENCES) {
    const isBounded = fixedPrograms.every((program: object) =>
      Number.isFinite(increase(program, 100)),
    )
    t.ok(reason && isBounded, `${figures} has a reason and a size`)
  }
})

t.test(
  'a program is saturated if its store is full, or its calls are slow or rejected',
  async (t) => {
    t.ok(isSaturated({ store: 'full' }, {}))
    t.ok(isSaturated({}, { 'median first': 5_000 }))
    t.ok(isSaturated({}, { 'failed first BUSY': 9 }))
    t.notOk(isSaturated({ load: 'overload' }, { 'median first': 5, 'longest first': 5_000 }))
  },
)

t.test('the costs of saturated programs are judged together', async (t) => {
  async function isReported(
    ratios: number[],
    lastSeed = 4,
    intended: object[] = [],
  ): Promise<boolean> {
    const builds = buildsOf(
      () => ({ 'store reads': 1_000 }),
      (ratio, seed) => ({ 'store reads': 1_000 * (seed <= lastSeed ? ratio : 1) }),
    )
    return (await compareTogether({ ...builds, intended }, ratios, () => true)).length > 0
  }
  t.notOk(await isReported([1.5, 0.7, 1, 1]), 'costs may shift between programs')
  t.ok(await isReported([1.15, 1.15, 1.15, 1.15]), 'all programs are slightly worse')
  t.ok(await isReported([2, 1, 1, 1]), 'one program is much worse')
  t.notOk(await isReported([2, 1, 1, 1], 3), 'the last seed clears the figure')
  const intended = [{ figures: /^store reads/, increase: () => 1_000, appliesTo: () => true }]
  t.notOk(await isReported([2, 2], 4, intended), 'the difference is intended')
  t.ok(await isReported([3, 3], 4, intended), 'the difference exceeds its size')
})
