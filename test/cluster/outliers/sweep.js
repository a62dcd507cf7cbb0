// Runs random faults on this build and on a release. It exits with code 1 if more requests fail for some
// kind of fault than the spread of the seeds explains, or if data or tasks are lost that the release keeps.
//
//     node test/cluster/outliers/sweep.js RELEASE_FOLDER [SEEDS] [KIND...]
//
// To resume a sweep, or to reuse the results of a release, set RESULTS to a folder. It receives one file
// for each build. Delete that file after a change to the build or to fault-run.js.
import { fork } from 'node:child_process'
import { on } from 'node:events'
import { appendFileSync, existsSync, readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { runFaults } from './fault-run.js'
import { KINDS } from './sweep-plans.js'

/** Each build runs in a process of its own, because a simulator replaces the global timers. */
function startBuild(folder) {
  const child = fork(process.argv[1], ['--run', folder])
  const responses = on(child, 'message', { close: ['exit'] })
  async function measure(plans) {
    child.send(plans)
    const { done, value } = await responses.next()
    if (done) throw new Error(`the process for "${folder}" has exited`)
    return value[0]
  }
  return { measure, stop: () => child.kill() }
}

async function serve(folder) {
  const requests = on(process, 'message')
  process.on('disconnect', () => process.exit())
  const load = (path) => import(pathToFileURL(resolve(folder, 'dist', path, 'index.js')))
  const gyre = { ...(await load('sim')), ...(await load('lib/entities')) }
  const { RESULTS } = process.env
  const file = RESULTS && resolve(RESULTS, encodeURIComponent(resolve(folder)))
  const lines = file && existsSync(file) ? readFileSync(file, 'utf8').trim().split('\n') : []
  const results = new Map(lines.map((line) => JSON.parse(line)))
  for await (const [plans] of requests) {
    for (const plan of plans) {
      const key = JSON.stringify(plan)
      if (results.has(key)) continue
      results.set(key, await runFaults(gyre, plan))
      if (file) appendFileSync(file, `${JSON.stringify([key, results.get(key)])}\n`)
    }
    process.send(plans.map((plan) => results.get(JSON.stringify(plan))))
  }
}

const sum = (values) => values.reduce((total, value) => total + value, 0)

async function compare(builds, kind, seeds) {
  const plans = Array.from({ length: seeds }, (_, index) => KINDS[kind](index + 1))
  const [before, after] = await Promise.all(builds.map(({ measure }) => measure(plans)))
  const rises = (name) => after.map((figures, index) => figures[name] - before[index][name])
  const total = sum(rises('failed'))
  const spread = 2 * Math.sqrt(sum(rises('failed').map((rise) => (rise - total / seeds) ** 2)))
  const isHarmed = (index) => {
    if (kind === 'hot-key' && after[index].yielders > 1) return true
    return ['lost', 'unread', 'endedTasks'].some((name) => rises(name)[index] > 0)
  }
  const isWorse = total > spread || plans.some((_, index) => isHarmed(index))
  const totals = Object.keys(after[0]).map((name) => {
    return `${name} ${[before, after].map((all) => sum(all.map((one) => one[name]))).join(' → ')}`
  })
  console.log(
    `${isWorse ? 'WORSE' : 'ok'} ${kind}: ${totals.join(', ')}; spread ${Math.round(spread)}`,
  )
  for (const [index, plan] of plans.entries()) {
    if (isHarmed(index) || rises('failed')[index] > 10)
      console.log(' ', JSON.stringify([plan, before[index], after[index]]))
  }
  if (isWorse) process.exitCode = 1
}

const [first, second = 30, ...rest] = process.argv.slice(2)
if (first === '--run') await serve(second)
else {
  const builds = [first, '.'].map(startBuild)
  for (const kind of rest.length > 0 ? rest : Object.keys(KINDS))
    await compare(builds, kind, Number(second))
  for (const { stop } of builds) stop()
}
