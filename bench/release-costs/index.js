// Compares the costs of the current build with those of a release. Both builds take turns on one core in many
// short rounds, so a change in the machine's load affects both, and each ratio is the median of the rounds.
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { inTurn } from '../entities/runs.js'
import { AppProcess } from '../entities/service.js'
import { withServer } from '../postgres/server.js'
import { median } from '../report.js'
import { BOUNDED_COSTS, COSTS, MAX_RATIO, SERVICES } from './workloads.js'

const MEMBER = new URL('./member.js', import.meta.url)
/** The work of V8's helper threads would fall into the other build's round. */
const FLAGS = ['--single-threaded', '--no-flush-bytecode']
const ROUNDS = 41
/** Rounds that are not counted, because V8 optimises the code again for each workload. */
const WARM_UP_ROUNDS = 10
/** V8 optimises each process differently, so a service that exceeds a limit is measured in further processes. */
const MAX_ATTEMPTS = 3

/**
 * Moves a process to the first core that this process may use. Otherwise, each build would stay on a core of its
 * own, and the speeds of a virtual machine's cores differ for seconds at a time.
 */
function moveToFirstCore(pid) {
  const [, core] = /Cpus_allowed_list:\s*(\d+)/.exec(readFileSync('/proc/self/status', 'utf8'))
  execFileSync('taskset', ['--all-tasks', '--cpu-list', '--pid', core, String(pid)])
}

/** The process that runs one service on one build. */
class Subject {
  #process
  #database

  constructor(build, flags = []) {
    this.#process = new AppProcess(build, undefined, MEMBER, [...FLAGS, ...flags])
  }

  async start({ warmUp, ...service }, server) {
    this.#database = await server?.createDatabase()
    await this.#process.call('open', { ...service, url: this.#database?.url })
    await this.#process.call('run', warmUp)
    moveToFirstCore(this.#process.child.pid)
  }

  /** Runs one round, and returns the costs of each of its operations. */
  async measure(load) {
    const stopMeter = this.#database?.startMeter()
    const { statements, ...totals } = await this.#process.call('run', load)
    if (stopMeter) Object.assign(totals, { statements, databaseMicros: stopMeter() })
    return Object.fromEntries(Object.entries(totals).map(([cost, sum]) => [cost, sum / load.count]))
  }

  audit() {
    return this.#process.call('audit')
  }

  exit() {
    return this.#process.exit()
  }
}

async function measureWorkload(subjects, title, load) {
  const rounds = subjects.map(() => [])
  for (let round = -WARM_UP_ROUNDS; round < ROUNDS; round++) {
    for (const [at, subject] of inTurn([...subjects.entries()], round)) {
      const costs = await subject.measure(load)
      if (round >= 0) rounds[at].push(costs)
    }
  }
  const costs = load.costs ?? Object.keys(COSTS).filter((cost) => cost in rounds[0][0])
  return [...costs, ...Object.keys(load.maxValues ?? {})].map((cost) => {
    const [current, previous] = rounds.map((all) => all.map((one) => one[cost]))
    const name = `${title}: ${COSTS[cost] ?? BOUNDED_COSTS[cost]}`
    if (cost in BOUNDED_COSTS) {
      const [value, maxValue] = [median(current), load.maxValues[cost]]
      return {
        name: `${name} ÷ ${maxValue}`,
        current: value,
        previous: median(previous),
        ratio: value / maxValue,
        maxRatio: 1,
      }
    }
    return {
      name,
      current: median(current),
      previous: median(previous),
      ratio: median(current.map((value, round) => value / previous[round])),
      maxRatio: MAX_RATIO,
    }
  })
}

async function measureService(service, builds, server) {
  const subjects = builds.map((build) => new Subject(build, service.flags))
  try {
    await Promise.all(subjects.map((subject) => subject.start(service, server)))
    const results = []
    for (const [title, load] of Object.entries(service.workloads)) {
      results.push(...(await measureWorkload(subjects, title, load)))
    }
    await Promise.all(subjects.map((subject) => subject.audit()))
    return results
  } finally {
    await Promise.all(subjects.map((subject) => subject.exit()))
  }
}

/** A ratio is not a number if its cost was not measured, which must fail too. */
export const isWithinLimit = ({ ratio, maxRatio }) => ratio > 0 && ratio <= maxRatio

/** Returns, for each cost, the result of the attempt with the median ratio. */
async function measureConfirmed(service, builds, server) {
  const attempts = [await measureService(service, builds, server)]
  if (attempts[0].every(isWithinLimit)) return attempts[0]
  while (attempts.length < MAX_ATTEMPTS)
    attempts.push(await measureService(service, builds, server))
  return attempts[0].map((_, at) => {
    const results = attempts.map((attempt) => attempt[at]).sort((a, b) => a.ratio - b.ratio)
    return results[results.length >> 1]
  })
}

/** Measures the services of one group. `builds` has the folders of the current build and of the release. */
export function measureReleaseCosts(group, builds) {
  async function measureAll(server) {
    const results = []
    for (const service of SERVICES.filter((one) => one.group === group)) {
      results.push(...(await measureConfirmed(service, builds, server)))
    }
    return results
  }
  return group === 'postgres' ? withServer({}, measureAll) : measureAll()
}
