import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
// @ts-expect-error -- The runner has no type declarations.
import { expectedDurationOf } from '../runner/durations.js'
// @ts-expect-error -- The runner has no type declarations.
import { schedule } from '../runner/scheduler.js'
import { buildChecked } from '../../build/checked.js'
import { CHECKS } from './checks.js'
import { parseSelection } from './selection.js'
import { runSoak } from './soak.js'
import { runSmallestSoak } from './smallest-soak.js'

const CHECKED = await buildChecked()

async function soak(folder: string, sizes: object, ...words: string[]) {
  const entries = Object.entries(sizes).map(([name, given]) => {
    const size = Array.isArray(given) ? { node: given } : given
    return [name, { full: size, smallest: size, needs: size.needs }]
  })
  const checks = Object.fromEntries(entries)
  const lines: string[] = []
  const print = (line: string): number => lines.push(line)
  const selection = parseSelection(words, Object.keys(checks))
  const run = selection.isSmallest ? runSmallestSoak : runSoak
  const isPassed = await run(checks, selection, { folder, build: CHECKED, print })
  return { isPassed, summary: lines.filter((line) => line.startsWith('==')) }
}

t.test('the command line selects checks by name or prefix, and rejects mistakes', async (t) => {
  const known = ['a-1', 'a-2', 'b', 'memory']
  const parse = (text: string): object => parseSelection(text.split(' '), known)
  t.has(parse('b a-* --budget 2'), { names: ['a-1', 'a-2', 'b'], budgetMs: 120_000 })
  t.has(parse('b -- memory 7'), { names: ['b'], args: ['memory', '7'] })
  t.has(parse('--hours 8'), { names: ['memory'], args: ['--hours', '8'] })
  t.has(parse('--resume'), { names: known, isResumed: true })
  for (const text of ['c', 'a-* c', 'b --budget soon', '--smallest b c'])
    t.match(parse(text), { error: /expected/ })
})

for (const [title, ...flags] of [['soak'], ['smallest soak', '--smallest']]) {
  t.test(`a resumed ${title} repeats only the checks that have not passed`, async (t) => {
    const folder = t.testdir()
    const [runs, fix] = [join(folder, 'runs'), join(folder, 'fix')]
    const checks = {
      good: ['-e', `fs.appendFileSync(${JSON.stringify(runs)}, 'x')`],
      bad: ['-e', `process.exitCode = fs.existsSync(${JSON.stringify(fix)}) ? 0 : 1`],
    }
    const first = { isPassed: false, summary: ['== passed: good', '== FAILED: bad'] }
    t.same(await soak(folder, checks, ...flags), first)
    writeFileSync(fix, '')
    const second = { isPassed: true, summary: ['== passed earlier: good', '== passed: bad'] }
    t.same(await soak(folder, checks, ...flags, '--resume'), second)
    t.equal(readFileSync(runs, 'utf8'), 'x')
    await soak(folder, checks, ...flags, 'good')
    t.equal(readFileSync(runs, 'utf8'), 'xx', 'without --resume, a check starts again')
  })
}

t.test('the smallest soak fails, and names the check, if a check has tested nothing', async (t) => {
  const code = `const t = require('tap')
    t.test('works', async (t) => t.pass())
    t.test('browser', async (t) => t.test('page', { skip: 'needs Chromium' }, () => {}))`
  const only = (TAP_GREP) => ({ node: ['-e', code], env: { TAP_GREP } })
  const checks = {
    selected: only('/works/'),
    renamed: only('/gone/'),
    skipped: only('/./'),
    uninstalled: { node: ['-e', '0'], needs: ['compose'] },
  }
  t.intercept(process, 'env', { value: { ...process.env, PATH: '', GYRE_TOOLS: '' } })
  t.same(await soak(t.testdir(), checks, '--smallest'), {
    isPassed: false,
    summary: ['== passed: selected', '== not run: skipped, uninstalled', '== FAILED: renamed'],
  })
})

t.test('the smallest soak does not pass if its budget leaves out a check', async (t) => {
  const checks = { slow: ['-e', 'setTimeout(Date, 100)'], next: ['-e', '0'] }
  const { isPassed, summary } = await soak(t.testdir(), checks, '--smallest', '--budget', '0.001')
  t.equal(isPassed, false)
  t.match(summary.at(-1), /left out: .*next/)
})

t.test('every file that a check names exists', async (t) => {
  const args = Object.values(CHECKS).flatMap(({ full, smallest }) =>
    [full.node, smallest.node].flat(),
  )
  t.same(
    args.filter((arg) => /^(test|bench)\//.test(arg) && !existsSync(arg)),
    [],
  )
})

t.test('a check that exceeds its share is stopped, and does not count as passed', async (t) => {
  const checks = { endless: ['-e', 'setInterval(Date, 99)'] }
  const { summary } = await soak(t.testdir(), checks, '--budget', '0.02')
  t.same(summary, ['== left out: endless'])
})

t.test('a sweep runs in shards, whose results are merged', async (t) => {
  const folder = t.testdir()
  const sweep = { sim: 'sweep partition --seeds 1..11 --quiet --jobs 1'.split(' '), seeds: 11 }
  t.same(await soak(folder, { sweep }), { isPassed: true, summary: ['== passed: sweep'] })
  t.ok(existsSync(join(folder, 'sweep/2.json')))
})

t.test('a test file without a recorded duration starts first', async (t) => {
  const durations = { short: [1, 1], long: [90, 90] }
  const jobs = [['short'], ['long'], ['short', 'new']].map((files) => {
    return { files, kind: 'alone', expected: expectedDurationOf(files, durations) }
  })
  const started: string[] = []
  await schedule(jobs, async ({ files }: any) => started.push(files.join()))
  t.same(started, ['short,new', 'long', 'short'])
})
