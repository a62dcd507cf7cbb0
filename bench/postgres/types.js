// Measures what an idle type costs, and how soon a new owner starts the tasks of a type.
import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { CURRENT_BUILD, loadBuild } from '../entities/build.js'
import { buildsOf, formatRuns, measuredBuilds } from '../entities/runs.js'
import { table } from '../report.js'

const IDLE_TYPES = fileURLToPath(new URL('./idle-types.js', import.meta.url))

async function measureHeapKb(build, url = '') {
  const args = ['--expose-gc', IDLE_TYPES, build, url]
  return Number((await promisify(execFile)(process.execPath, args)).stdout)
}

/** Simulates a kill, and returns the time from the first takeover until all lost tasks run again. */
async function measureTakeoverMs(
  { simulate, Entity, EntityTask, entities, memoryStore },
  isShared,
  seed,
  seeds,
) {
  const [types, runs] = [[], []]
  let [acquiredAt, delayMs] = []
  const runForever = ({ env }) => new Promise(() => runs.push({ member: env, at: Date.now() }))
  class Job extends Entity {
    state = {}
    work = new EntityTask(this, 'work', runForever, () => {}, { runOn: 'any' })
    start() {
      this.work.start()
    }
  }
  const program = async (node) => {
    const store = isShared ? node.store.entities : memoryStore()
    const options = { store, env: node.index, ring: { slots: 32 } }
    types[node.index] = entities(await node.join(), 'jobs', Job, options)
  }
  await simulate({ nodes: 3, seed, program, durationMs: 60_000 }, async (world) => {
    await world.sleep(8_000)
    await Promise.all(Array.from({ length: 12 }, (_, n) => types[0].get(`k${n}`).start()))
    // The kills are spread over the interval between two polls.
    await world.sleep(1_000 * (1 + seed / seeds))
    const goal = runs.length + runs.filter(({ member }) => member === 2).length
    for (const { ring } of types.slice(0, 2)) ring.on('acquire', () => (acquiredAt ??= Date.now()))
    world.kill(2)
    await world.until(() => runs.length >= goal, 20_000)
    delayMs = Math.round(runs.at(-1).at - acquiredAt)
  })
  return delayMs
}

export async function measureTypes(server, settings) {
  const results = {}
  for (const [name, { build = CURRENT_BUILD }] of Object.entries(buildsOf(settings))) {
    const gyre = await loadBuild(build, ['./entities', './sim'])
    const measure = async (url) => {
      const takeoverMs = []
      for (let seed = 1; seed <= settings.rounds; seed++) {
        takeoverMs.push(await measureTakeoverMs(gyre, url !== undefined, seed, settings.rounds))
      }
      return { takeoverMs, heapKb: await measureHeapKb(build, url) }
    }
    const { url } = await server.createDatabase()
    results[name] = { database: await measure(url), memory: await measure() }
  }
  return { ...results, ...(settings.compare && { release: settings.release }) }
}

export function describeTypes(results) {
  return measuredBuilds(results).flatMap(([{ database, memory }, suffix]) => {
    const row = (label, format) => [label, format(database), format(memory)]
    return table(`Takeovers and idle types${suffix}`, [
      ['Measurement', 'Database', 'Memory store'],
      row('From a takeover to its tasks, simulated (ms)', (one) => formatRuns(one.takeoverMs)),
      row('Live heap of an idle type (kB)', ({ heapKb }) => String(heapKb)),
    ])
  })
}
