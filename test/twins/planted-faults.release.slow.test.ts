// Checks that CI's twin programs and the soak can fail, by planting faults in the checked build.
import { readFileSync } from 'node:fs'
import t, { type Test } from 'tap'
// @ts-expect-error -- The build has no type declarations.
import { buildChecked } from '../../build/checked.js'
import { built, PREVIOUS_RELEASE } from '../released/releases.js'
// @ts-expect-error -- The soak has no type declarations.
import { runSoak } from '../soak/soak.js'
// @ts-expect-error -- The twin runs have no type declarations.
import { mustBeRepaired } from './comparison.js'
// @ts-expect-error -- The twin runs have no type declarations.
import { CI_PROGRAMS, formatFinding, TwinRuns } from './twin-runs.js'

/** The error of this invariant is caught, so only the checked build itself can report it. */
const VIOLATION = [
  /DEV: invariant\d*\(this\.running === void 0, "an entity to run one/,
  'try { DEV: invariant(false, "a planted fault") } catch {} $&',
] as const

const FAULTS = [
  {
    title: 'a takeover that does not list its work',
    edit: ['!this.sweep.takeOver(slots)', 'true'],
    program: 'takeover',
    figure: /^longest /,
    isOnlyCost: true,
  },
  {
    title: 'a leave that loses the carried state',
    edit: ['inherited ? inherited.state : state', 'inherited?.state'],
    program: 'deployed-slow',
    figure: /^lost carried writes/,
  },
  {
    title: 'a cache that returns its own value',
    edit: [/copyOf\d*\(parsed\.value\)/, 'parsed.value'],
    program: 'writes-lostResponses',
    figure: /^missing writes/,
  },
  {
    title: 'an outermost call that ignores its receipt',
    edit: ['known = hasCaller(request)', '$& && call.chain.length > 0'],
    program: 'writes-lostResponses',
    figure: /^duplicated writes/,
  },
  {
    title: 'a violated invariant',
    edit: VIOLATION,
    program: 'writes-outage',
    figure: /^crash an invariant/,
  },
] as const

async function plant(
  t: Test,
  [original, faulty]: readonly [string | RegExp, string],
): Promise<string> {
  let places = 0
  const folder = await buildChecked(t.testdir(), (code: string) => {
    places += code.split(original).length - 1
    return code.replace(original, faulty)
  })
  t.equal(places, 1, 'the fault has been planted')
  return folder
}

for (const { title, edit, program, figure, isOnlyCost } of FAULTS) {
  t.test(`the twin runs report ${title}`, async (t) => {
    const newFolder = await plant(t, edit)
    const twins = new TwinRuns({
      oldFolder: built(PREVIOUS_RELEASE),
      newFolder,
      cache: '.tap/twins',
    })
    const all = await twins.compare(new Map(CI_PROGRAMS).get(program))
    const findings = (isOnlyCost ? all : all.filter(mustBeRepaired)).map(formatFinding)
    await twins.close()
    t.ok(
      findings.some((line: string) => figure.test(line)),
      findings.join('; '),
    )
  })
}

t.test('a violated invariant fails a sweep of the soak', async (t) => {
  const sim = 'sweep entities-restarts --seeds 1..2 --quiet --jobs 2'.split(' ')
  const checks = { sweep: { full: { sim, seeds: 2 } } }
  const selection = { names: ['sweep'], args: [], budgetMs: Infinity }
  const [build, folder] = [await plant(t, VIOLATION), t.testdirName]
  t.notOk(await runSoak(checks, selection, { folder, build, print() {} }))
  t.match(readFileSync(`${folder}/sweep/1.json`, 'utf8'), 'terminated its worker thread')
})
