import { fork } from 'node:child_process'
import { randomBytes, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { freePort, sleep } from '../report.js'
import { CURRENT_BUILD } from './build.js'
import { checkHistory } from './history.js'

const MEMBER = new URL('./member.js', import.meta.url)
const STABLE_WITHIN_MS = 240_000
const COMMAND_TIMEOUT_MS = 600_000

/** A child process that runs member.js, or another program that accepts commands in the same way. */
export class AppProcess {
  #pending = new Map()
  #nextId = 0

  constructor(build, onOperations, program = MEMBER, flags = [], namespace) {
    // If ENTITY_PROFILES names a folder, each process that is not killed writes a CPU profile there.
    const folder = process.env.ENTITY_PROFILES
    const profile = folder === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${folder}`]
    const node = [process.execPath, '--expose-gc', ...flags, ...profile]
    const command = namespace === undefined ? node : ['ip', 'netns', 'exec', namespace, ...node]
    this.child = fork(program, [build], {
      execPath: command[0],
      execArgv: command.slice(1),
      stdio: [0, 2, 2, 'ipc'],
    })
    this.exited = once(this.child, 'exit')
    this.child.on('message', ({ id, result, error, operations }) => {
      if (operations !== undefined) onOperations(operations)
      else this.#pending.get(id)?.(error, result)
    })
    this.child.on('exit', (code, signal) => {
      for (const settle of this.#pending.values()) settle(`the process exited (${code ?? signal})`)
    })
  }

  call(command, args = {}) {
    return new Promise((resolve, reject) => {
      const id = this.#nextId++
      const settle = (error, result) => {
        clearTimeout(timer)
        this.#pending.delete(id)
        if (error) reject(new Error(`the command "${command}" failed: ${error}`))
        else resolve(result)
      }
      const timer = setTimeout(settle, COMMAND_TIMEOUT_MS, 'the process did not respond')
      this.#pending.set(id, settle)
      this.child.send({ id, command, args }, (error) => error && settle(error.message))
    })
  }

  /** Asks the process to exit, and kills it if it does not. */
  async exit() {
    if (this.child.connected) this.child.disconnect()
    const timer = setTimeout(() => this.child.kill('SIGKILL'), 20_000)
    await this.exited
    clearTimeout(timer)
  }
}

/** The application processes that use one system, and the history of their calls. */
export class Service {
  /** The running processes. */
  members = []
  operations = []
  faults = []
  /** The folder of the gyre build that the next processes use. */
  build
  #processes = []
  #spare
  #load
  #options
  #flags
  #hosts
  #nextMember = 0
  #arrivals = { calls: 0, errors: [] }

  /**
   * `system` names a store or a peer in member.js, and `address` is the address of its server. `hosts`
   * gives a network `namespace` and an `address` to each of the first processes.
   */
  constructor({
    system,
    address,
    workload = 'log',
    types,
    build = CURRENT_BUILD,
    flags,
    isEncrypted,
    hosts = [],
  }) {
    this.build = build
    this.#flags = flags
    this.#hosts = hosts
    const name = `bench-${randomUUID().slice(0, 8)}`
    const encryption = isEncrypted
      ? { keys: randomBytes(32).toString('base64') }
      : { unencrypted: 'allow' }
    this.#options = { system, address, workload, types, ...encryption, cluster: name, type: name }
  }

  /** Starts the processes. A single process has no seeds, so it does not wait for other members. */
  async start(count) {
    const identities = []
    while (identities.length < count) identities.push(await this.#newIdentity())
    const seeds = count === 1 ? [] : identities.map(({ bind }) => bind)
    await Promise.all(identities.map((identity) => this.#join(this.#spawn(), identity, seeds)))
  }

  #spawn() {
    const record = (operations) => this.operations.push(...operations)
    const { namespace } = this.#hosts[this.#processes.length] ?? {}
    const app = new AppProcess(this.build, record, MEMBER, this.#flags, namespace)
    this.#processes.push(app)
    return app
  }

  async #newIdentity() {
    const { address = '127.0.0.1' } = this.#hosts[this.#nextMember] ?? {}
    return { id: `m${this.#nextMember++}`, bind: `${address}:${await reservePort()}` }
  }

  async #join(member, identity, seeds) {
    member.identity = identity
    await member.call('join', { ...this.#options, ...identity, seeds })
    this.members.push(member)
  }

  callAll(command, args) {
    return Promise.all(this.members.map((member) => member.call(command, args)))
  }

  /** Divides the multiples of `stride` below `count` among the processes, and runs a command on each. */
  share(command, count, args, stride = 1) {
    const step = stride * this.members.length
    return Promise.all(
      this.members.map((member, at) =>
        member.call(command, { from: at * stride, to: count, step, ...args }),
      ),
    )
  }

  async startLoad(keys, callers = 8) {
    this.#load = { keys, callers }
    await this.callAll('startLoad', this.#load)
  }

  /** Starts the next replacement process, which joins the cluster when `replace` is called. */
  async prepareReplacement() {
    this.#spare ??= this.#spawn()
    await this.#spare.call('residentBytes')
    return this.#spare
  }

  async kill(member) {
    this.members = this.members.filter((other) => other !== member)
    member.child.kill('SIGKILL')
    await member.exited
  }

  async leave(member) {
    this.members = this.members.filter((other) => other !== member)
    this.faults.push(...(await member.call('leave')))
    await this.#collectArrivals(member)
    await member.exit()
  }

  /**
   * Freezes a process while `use` runs, and then kills it. The other members see what they see when a
   * host is lost: no response arrives, and no connection is closed.
   */
  async whileSilent(member, use) {
    this.members = this.members.filter((other) => other !== member)
    member.child.kill('SIGSTOP')
    try {
      return await use()
    } finally {
      await this.kill(member)
    }
  }

  /**
   * Starts a new process with the identity of one that has ended. Unlike `replace`, this method does
   * not poll the status of the members, which would delay their calls.
   */
  async restart(ended) {
    const member = this.#spawn()
    const seeds = this.members.map(({ identity }) => identity.bind)
    await this.#join(member, ended.identity, seeds)
    return member
  }

  async #collectArrivals(member) {
    const { latencies, errors } = await member.call('collectArrivals')
    this.#arrivals.calls += latencies.length
    this.#arrivals.errors.push(...errors)
    return latencies.reduce((a, b) => Math.max(a, b), 0)
  }

  /** Returns the slowest call of `startArrivals` since the previous time, including those in flight. */
  async takeSlowestMs() {
    return Math.max(...(await Promise.all(this.members.map((one) => this.#collectArrivals(one)))))
  }

  async stopArrivals() {
    await this.callAll('stopArrivals')
    await this.takeSlowestMs()
  }

  countArrivals() {
    const { calls, errors } = this.#arrivals
    return { calls, failed: errors.length, firstErrors: errors.slice(0, 3) }
  }

  /** Replaces a process that has ended, and sends load to the replacement as soon as it is ready. */
  async replace(ended, { keepsIdentity }) {
    const member = this.#spare ?? this.#spawn()
    this.#spare = undefined
    const seeds = this.members.map(({ identity }) => identity.bind)
    await this.#join(member, keepsIdentity ? ended.identity : await this.#newIdentity(), seeds)
    await this.#until('the new member to become ready', (states) => states.at(-1).isReady)
    if (this.#load !== undefined) await member.call('startLoad', this.#load)
  }

  /** Waits until the members know each other, all of them own slots, and all backups are complete. */
  stabilise() {
    return this.#until('the cluster to stabilise', (states) => {
      const running = String(states.map(({ instance }) => instance).sort())
      return states.every((state) => {
        const hasBackups = state.slotsWithoutBackup === 0 || states.length === 1
        const agrees = String(state.instances.sort()) === running && state.owners === states.length
        return state.isReady && state.isSettled && hasBackups && agrees
      })
    })
  }

  async #until(goal, holds) {
    const deadline = performance.now() + STABLE_WITHIN_MS
    for (; ; await sleep(50)) {
      const states = await this.callAll('state')
      for (const { faults } of states) this.faults.push(...faults)
      if (holds(states)) return
      if (performance.now() > deadline) {
        throw new Error(`timed out waiting for ${goal}: ${JSON.stringify(states)}`)
      }
    }
  }

  /** Stops the load, and compares the history with the final state of the entities. */
  async check() {
    await this.callAll('stopLoad')
    const keys = [...new Set(this.operations.map(({ key }) => key))]
    const lists = await this.members[0].call('readLogs', { keys })
    const errors = this.operations.flatMap(({ error }) => error ?? [])
    return {
      ...checkHistory(this.operations, lists),
      firstErrors: errors.slice(0, 3),
      firstFaults: this.faults.slice(0, 3),
    }
  }

  async stop() {
    await Promise.all(this.#processes.map((process) => process.exit()))
  }
}

const reservedPorts = new Set()

/** Returns a free port that no service of this run has used, even for a process that is down. */
async function reservePort() {
  for (;;) {
    const port = await freePort()
    if (reservedPorts.size < reservedPorts.add(port).size) return port
  }
}

/** Starts a service with `size` members, waits until it is stable, and passes it to `use`. */
export async function withService(options, size, use) {
  const service = new Service(options)
  try {
    await service.start(size)
    await service.stabilise()
    return await use(service)
  } finally {
    await service.stop()
  }
}

/** Starts a service with `size` processes for each entry of `options`, and passes them to `use`. */
export async function withServices(options, size, use) {
  const services = Object.entries(options).map(([name, own]) => [name, new Service(own)])
  try {
    for (const [, service] of services) await service.start(size)
    return await use(Object.fromEntries(services))
  } finally {
    await Promise.all(services.map(([, service]) => service.stop()))
  }
}
