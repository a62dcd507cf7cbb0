import { until } from '../../test/support/until.js'
import { CURRENT_BUILD } from '../entities/build.js'
import { buildsOf } from '../entities/runs.js'
import { AppProcess } from '../entities/service.js'
import { sleep } from '../report.js'
import { cpuMicrosOf } from './server.js'

const MEMBER = new URL('./member.js', import.meta.url)
export const MEMBERS = 3

/** The processes of one system, and their database. */
class Fleet {
  members = []
  #database

  async start(server, { system, build = CURRENT_BUILD }) {
    this.#database = await server.createDatabase()
    const seeds = []
    for (let index = 0; index < MEMBERS; index++) {
      this.members.push(new AppProcess(build, undefined, MEMBER))
    }
    // The job queues create their schemas when they start, so they start one at a time.
    for (const [index, member] of this.members.entries()) {
      seeds.push(await member.call('open', { system, index, seeds, url: this.#database.url }))
    }
    await this.until(async () => (await this.total('isStable', MEMBERS)) === MEMBERS)
  }

  /** Runs a command in every process, and returns the sum of the results. */
  async total(command, args) {
    const results = await Promise.all(this.members.map((member) => member.call(command, args)))
    return results.reduce((a, b) => a + b)
  }

  until(holds, everyMs = 50) {
    return until(async () => (await holds()) || sleep(everyMs), 120_000)
  }

  /**
   * Returns the cost of each operation of `work`, which must return the number of operations. The CPU
   * time also covers the following `afterMs`.
   */
  async measure(work, afterMs = 0) {
    const hostMicros = () =>
      this.members.reduce((sum, { child }) => sum + cpuMicrosOf(child.pid), 0)
    const [stopMeter, before, start] = [
      this.#database.startMeter(),
      hostMicros(),
      performance.now(),
    ]
    const count = await work()
    const seconds = (performance.now() - start) / 1_000
    await sleep(afterMs)
    const databaseMicros = stopMeter()
    return {
      cpuMicros: Math.round((hostMicros() - before + databaseMicros) / count),
      databaseMicros: Math.round(databaseMicros / count),
      perSecond: Math.round(count / seconds),
    }
  }
}

/** Returns the options of a fleet for each build of gyre that the settings select. */
export function gyreFleets(system, settings) {
  const builds = Object.entries(buildsOf(settings)).map(([name, { build }]) => {
    return [name, { system, build }]
  })
  return Object.fromEntries(builds)
}

/** Starts a fleet for each entry of `systems`, and passes the fleets to `use` by name. */
export async function withFleets(server, systems, use) {
  const fleets = Object.fromEntries(Object.keys(systems).map((name) => [name, new Fleet()]))
  try {
    for (const [name, options] of Object.entries(systems)) await fleets[name].start(server, options)
    return await use(fleets)
  } finally {
    const members = Object.values(fleets).flatMap((fleet) => fleet.members)
    await Promise.all(members.map((member) => member.exit()))
  }
}
