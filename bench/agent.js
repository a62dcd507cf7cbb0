// Runs real `gyre agent` processes, or those of memberlist, and keeps what they report.
import { spawn } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { sleep } from './report.js'

export const MAIN = fileURLToPath(new URL('../dist/lib/cli/main.js', import.meta.url))
/** Time after which a new member is surely watched. */
const WATCH_MS = 500

/** A process that tells in lines of JSON what it sees. */
export class Told {
  constructor(id, program, flags, stderr = 'inherit') {
    this.id = id
    this.states = new Map()
    this.events = []
    this.child = spawn(program, flags, { stdio: ['ignore', 'pipe', stderr] })
    this.gone = new Promise((resolve) => this.child.once('close', resolve))
    createInterface({ input: this.child.stdout }).on('line', (line) => this.hear(JSON.parse(line)))
  }

  hear(event) {
    if (event.event === 'ready') this.endpoint = event.endpoint
    if (event.event !== 'member') return
    this.states.set(event.member, event.state)
    this.events.push(event)
  }

  sees(ids) {
    return ids.every((id) => id === this.id || this.states.get(id) === 'alive')
  }

  /** Of all its threads. /proc/PID/stat counts in steps of 10 ms, which an idle member takes 10 s for. */
  cpuSeconds() {
    const folder = `/proc/${this.child.pid}/task`
    const nanos = (thread) => parseInt(readFileSync(`${folder}/${thread}/schedstat`, 'utf8'))
    return readdirSync(folder).reduce((sum, thread) => sum + nanos(thread), 0) / 1e9
  }

  residentMb() {
    const [, kb] = /VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${this.child.pid}/status`, 'utf8'))
    return Number(kb) / 1_024
  }
}

export class Agent extends Told {
  constructor(id, seed, profile, ...more) {
    const seeds = seed === undefined ? [] : ['--seed', seed]
    const flags = ['agent', '--json', '--id', id, '--profile', profile, ...seeds, ...more]
    super(id, process.execPath, [MAIN, ...flags])
  }
}

/** The processes of one cluster. `start(id, seed)` starts one, which finds the others at `seed`. */
export class Fleet {
  agents = []
  /** Agents that were taken out, and when, by id. */
  #gone = new Map()
  #start

  constructor(start) {
    this.#start = start
  }

  /** Starts processes until there are `count`. Resolves, once all see all, with the time since the last start. */
  async fill(count) {
    const { agents } = this
    while (agents.length < count) {
      const id = `agent-${agents.length + this.#gone.size + 1}`
      agents.push(this.#start(id, agents[0]?.endpoint))
      await until(() => agents[0].endpoint !== undefined)
    }
    const started = performance.now()
    const ids = agents.map(({ id }) => id)
    await until(() => agents.every((agent) => agent.sees(ids)), 120_000)
    return performance.now() - started
  }

  /**
   * Takes random members out by `end`, and resolves with the time after which the last of the others has seen
   * the last of them in `state`; Infinity: one has not within a minute. The first member stays, as the seed.
   */
  async #lose(count, end, state) {
    const { agents } = this
    const pick = () => agents.splice(1 + Math.floor(Math.random() * (agents.length - 1)), 1)[0]
    const victims = Array.from({ length: count }, pick)
    const ended = performance.timeOrigin + performance.now()
    for (const agent of victims) {
      this.#gone.set(agent.id, { agent, ended })
      end(agent)
    }
    const knows = (agent) => victims.every(({ id }) => agent.states.get(id) === state)
    await until(() => agents.every(knows), 60_000)
    for (const { child } of victims) child.kill('SIGKILL')
    await Promise.all(victims.map(({ gone }) => gone))
    const learnt = (agent, { id }) => {
      return agent.events.find((event) => event.member === id && event.state === state)?.t
    }
    const times = agents.flatMap((agent) => victims.map((one) => learnt(agent, one) ?? Infinity))
    return Math.max(...times) - ended
  }

  /** Loses `count` members at a time, `rounds` times, and starts as many new ones. Resolves with the times. */
  async loseInTurn({ rounds, count = 1, end = kill, state = 'faulty', restMs = WATCH_MS }) {
    const size = this.agents.length
    const times = []
    while (times.length < rounds) {
      await sleep(restMs)
      times.push(await this.#lose(count, end, state))
      await this.fill(size)
    }
    return times
  }

  /** How often a member has declared another one dead before either was taken out. */
  get falseFaulty() {
    const isThere = (id, at) => at < (this.#gone.get(id)?.ended ?? Infinity) - 1
    const all = [...this.agents, ...[...this.#gone.values()].map(({ agent }) => agent)]
    return all.flatMap(({ id, events }) => {
      return events.filter(
        ({ state, member, t }) => state === 'faulty' && isThere(id, t) && isThere(member, t),
      )
    }).length
  }

  async stop() {
    for (const agent of this.agents) kill(agent)
    await Promise.all(this.agents.map(({ gone }) => gone))
  }
}

const kill = ({ child }) => child.kill('SIGKILL')

export async function until(holds, timeoutMs = 30_000) {
  const end = performance.now() + timeoutMs
  while (!holds()) {
    if (performance.now() > end) return
    await sleep(10)
  }
}
