import { fork, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Test } from 'tap'
import { NetworkNamespace } from '../../support/namespace.js'
import type { PostgresServer } from '../../support/postgres.js'
import { MemberProcess } from '../../support/member-process.js'

const SUBNET = '10.79.0'
export const DATABASE_IP: string = `${SUBNET}.254`
const RECOVERY_POLL_MS = 250
const RECOVERY_TIMEOUT_MS = 90_000

/** A network namespace with one address, which is connected to the bridge at `port`. */
export interface Host {
  readonly namespace: NetworkNamespace
  readonly ip: string
  readonly port: string
}

/** Returns whether the packets from one IP address to another are dropped. */
export type Cut = (from: string, to: string) => boolean

function forkIn({ name }: NetworkNamespace, program: string, args: string[]): ChildProcess {
  // `ip netns exec` replaces itself with the program, so signals and messages reach Node.js.
  return fork(`test/system/overlapping-faults/${program}`, args, {
    execPath: 'ip',
    execArgv: ['netns', 'exec', name, process.execPath],
    stdio: ['ignore', 2, 2, 'ipc'],
  })
}

/** A process of the fleet, with its host and the test's plans for the process. */
export class FleetMember extends MemberProcess {
  readonly host: Host
  /** Resolves when the process has joined the cluster or has exited. */
  readonly started: Promise<void>
  /** The instance id of the process. It is undefined until the process has joined. */
  instance: string | undefined
  /** Whether the test has begun to remove the process. */
  isDoomed = false
  isLeaving = false

  constructor(id: string, host: Host, [program, ...args]: string[], log: (text: string) => void) {
    const child = forkIn(host.namespace, program, [id, `${host.ip}:7946`, ...args])
    super(id, child, (text) => log(`${id} logs: ${text}`))
    this.host = host
    this.started = this.run<string>('instance').then(
      (instance) => void (this.instance = instance),
      (error) => log(`${id} has not joined: ${error.message}`),
    )
  }

  override async kill(): Promise<void> {
    this.isDoomed = true
    await super.kill()
  }

  async leave(): Promise<void> {
    this.isDoomed = this.isLeaving = true
    await this.run('leave')
    await this.kill()
  }
}

/** Member processes on hosts that a bridge connects, with a firewall on each host. */
export class Fleet {
  /** The running processes, oldest first. */
  readonly members: FleetMember[] = []
  /** What the test has done and what the members have logged, as evidence for a failure. */
  readonly journal: string[] = []
  private readonly t: Test
  private readonly program: string
  private readonly hub: NetworkNamespace
  /** The hosts that are connected to the bridge, with their current firewall rules. */
  private readonly hosts = new Map<Host, string>()
  private readonly cuts = new Set<Cut>()
  private readonly crashed: string[] = []
  private readonly startedAt = performance.now()
  private relay: ChildProcess | undefined
  private hostCount = 0
  private isStopped = false

  constructor(t: Test, program: string = 'member.js') {
    this.t = t
    this.program = program
    this.hub = new NetworkNamespace(t)
    this.hub.run('ip', 'link', 'add', 'hub', 'up', 'type', 'bridge')
  }

  /** Makes the members that start afterwards use PostgreSQL instead of the memory store. */
  async useDatabase({ dir, url }: PostgresServer): Promise<void> {
    // A bridge otherwise changes its MAC address with its ports, which would interrupt the database.
    this.hub.run('ip', 'link', 'set', 'hub', 'address', '02:00:00:00:00:fe')
    this.hub.run('ip', 'address', 'add', `${DATABASE_IP}/24`, 'dev', 'hub')
    this.hosts.set({ namespace: this.hub, ip: DATABASE_IP, port: 'hub' }, '')
    const socket = `${dir}/.s.PGSQL.${new URL(url).port}`
    this.relay = forkIn(this.hub, 'database-relay.js', [DATABASE_IP, socket])
    await once(this.relay, 'message')
  }

  /** The milliseconds since the fleet was created. */
  now(): number {
    return performance.now() - this.startedAt
  }

  log(text: string): void {
    this.journal.push(`${(this.now() / 1_000).toFixed(2)} s: ${text}`)
  }

  /** Returns a connected host on which no process runs. */
  addHost(): Host {
    const number = ++this.hostCount
    const namespace = new NetworkNamespace(this.t)
    const host = { namespace, ip: `${SUBNET}.${number}`, port: `port${number}` }
    this.hub.plug(host.port, namespace)
    namespace.run('ip', 'address', 'add', `${host.ip}/24`, 'dev', 'wire')
    this.hosts.set(host, '')
    this.applyCuts()
    return host
  }

  /** Disconnects a host for good, without any signal to the other hosts. */
  unplug(host: Host): void {
    this.hub.run('ip', 'link', 'set', host.port, 'nomaster')
    this.hosts.delete(host)
  }

  /** Starts to drop packets, and returns a function that heals the cut. */
  cut(cut: Cut): () => void {
    this.cuts.add(cut)
    this.applyCuts()
    return () => {
      this.cuts.delete(cut)
      this.applyCuts()
    }
  }

  private applyCuts(): void {
    const ips = [...this.hosts.keys()].map(({ ip }) => ip)
    for (const [host, applied] of this.hosts) {
      const isCut = (from: string): boolean => [...this.cuts].some((cut) => cut(from, host.ip))
      const sources = ips.filter((ip) => ip !== host.ip && isCut(ip))
      const rules = sources.length === 0 ? '' : `ip saddr { ${sources.join()} } drop`
      if (rules !== applied) host.namespace.rules(rules)
      this.hosts.set(host, rules)
    }
  }

  /** Starts a process whose seeds are the running members. Resolves when the process has joined. */
  start(id: string, host: Host = this.addHost()): Promise<void> {
    if (this.isStopped) return Promise.resolve()
    const seeds = [host, ...this.members.map((member) => member.host)].map(({ ip }) => `${ip}:7946`)
    const database = this.relay === undefined ? [] : [`postgres://gyre@${DATABASE_IP}/postgres`]
    const member = new FleetMember(id, host, [this.program, seeds.join(), ...database], (text) =>
      this.log(text),
    )
    this.log(`${id} starts on ${host.ip}`)
    this.members.push(member)
    void member.exited.then(() => {
      this.log(`${id} has exited`)
      this.members.splice(this.members.indexOf(member), 1)
      if (!member.isDoomed) this.crashed.push(id)
    })
    return member.started
  }

  /**
   * Waits until all members know each other and all backups are complete, as an operator would. The
   * members' reports only pace the faults, and play no part in judging the history.
   */
  async recover(): Promise<void> {
    const deadline = this.now() + RECOVERY_TIMEOUT_MS
    for (; ; await sleep(RECOVERY_POLL_MS)) {
      if (this.crashed.length > 0) throw new Error(`${this.crashed.join()} exited unexpectedly`)
      const instances = this.members.map(({ instance }) => instance)
      const reports = this.members.map(async (member) => {
        const obstacles = await member.run<string[]>('obstacles', instances)
        return obstacles.map((obstacle) => `${member.id}: ${obstacle}`)
      })
      const obstacles = (await Promise.all(reports)).flat()
      if (obstacles.length === 0) return this.log('the cluster has recovered')
      if (this.now() > deadline) {
        throw new Error(`no recovery within ${RECOVERY_TIMEOUT_MS} ms: ${obstacles.join('; ')}`)
      }
    }
  }

  async stop(): Promise<void> {
    this.isStopped = true
    await Promise.all(this.members.map((member) => member.kill()))
    if (this.relay === undefined) return
    this.relay.kill('SIGKILL')
    await once(this.relay, 'exit')
  }
}
