import { execFileSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { until } from '../../test/support/until.js'
import { CURRENT_BUILD } from '../entities/build.js'
import { AppProcess } from '../entities/service.js'
import { sleep } from '../report.js'

const WORKER = new URL('./worker.js', import.meta.url)
export const WORKERS = 3
/** Longer than BullMQ needs to find a stalled job. */
const TIMEOUT_MS = 150_000

/** The worker processes of one system, and the events that they have reported. */
class Fleet {
  /** The running processes, oldest first. */
  workers = []
  events = { run: [], detection: [], fault: [] }
  #options

  constructor(options) {
    this.#options = { ...options, name: `jobs-${randomUUID().slice(0, 8)}` }
  }

  async add() {
    const seeds = this.workers.map(({ endpoint }) => endpoint)
    const record = ([event]) => this.events[event.kind].push(event)
    const worker = new AppProcess(
      this.#options.build ?? CURRENT_BUILD,
      record,
      WORKER,
      this.#options.flags,
    )
    worker.child.on('exit', () => (this.workers = this.workers.filter((one) => one !== worker)))
    this.workers.push(worker)
    worker.endpoint = await worker.call('open', { ...this.#options, seeds })
  }

  async kill(worker) {
    worker.child.kill('SIGKILL')
    await worker.exited
  }

  /** Shuts a process down gracefully, and then starts its replacement. */
  async replace(worker) {
    await worker.call('close')
    await worker.exit()
    await this.add()
    await this.stabilise()
  }

  callAll(command, args) {
    return Promise.all(this.workers.map((worker) => worker.call(command, args)))
  }

  async total(command) {
    return (await this.callAll(command)).reduce((a, b) => a + b)
  }

  stabilise() {
    return this.until(async () => {
      return (await this.callAll('isStable', this.workers.length)).every(Boolean)
    })
  }

  /** Divides the submission of the jobs among the processes. */
  submit(jobs) {
    const shareOf = (index) => jobs.filter((_, at) => at % this.workers.length === index)
    return Promise.all(this.workers.map((worker, index) => worker.call('submit', shareOf(index))))
  }

  runsOf(jobs) {
    const ids = new Set(jobs.map(({ id }) => id))
    return this.events.run.filter(({ id }) => ids.has(id))
  }

  waitForRuns(jobs, count = jobs.length) {
    return this.until(() => this.runsOf(jobs).length >= count)
  }

  /** Waits until every job has ended. Throws unless each job has completed exactly once. */
  async waitForEnds(jobs) {
    await this.waitForRuns(jobs)
    for (const { id } of jobs) {
      const read = async () => String(await this.workers[0].call('endsOf', [id]))
      if ((await read()) === '') await this.until(read)
      const ends = await read()
      if (ends !== 'completed') throw new Error(`the job "${id}" has ended as [${ends}]`)
    }
  }

  /** Polls slowly, because other trials may be measuring at the same time. */
  until(holds) {
    return until(async () => (await holds()) || sleep(50), TIMEOUT_MS)
  }
}

/** Starts three processes with the options of worker.js, and passes them to `use`. */
export async function withFleet(options, use) {
  const fleet = new Fleet(options)
  try {
    for (let count = 0; count < WORKERS; count++) await fleet.add()
    await fleet.stabilise()
    return await use(fleet)
  } finally {
    await Promise.all(fleet.workers.map((worker) => fleet.kill(worker)))
  }
}

/** Starts a fleet for each entry of `systems` with the `common` options, and passes them to `use` by name. */
export function withFleets(systems, common, use, fleets = {}) {
  const name = Object.keys(systems).find((one) => !(one in fleets))
  if (name === undefined) return use(fleets)
  return withFleet({ ...systems[name], ...common }, (fleet) => {
    return withFleets(systems, common, use, { ...fleets, [name]: fleet })
  })
}

/** Installs BullMQ if it is missing, and returns its version. */
export function installBullMq() {
  execFileSync(process.execPath, ['build/install-dependencies.js', 'bullmq'])
  return JSON.parse(readFileSync('node_modules/bullmq/package.json', 'utf8')).version
}

/** Returns jobs with new ids, whose outcomes are retained. */
export function newJobs(count, fields) {
  return Array.from({ length: count }, () => ({ id: randomUUID(), isKept: true, ...fields }))
}
