import { type ChildProcess, type StdioOptions, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import type { Test } from 'tap'
import { stopExample } from '../../support/example-process.js'
import { NetworkNamespace } from '../../support/namespace.js'
import { MemberProcess } from '../../support/member-process.js'

/** How members reach each other: over UDP and TCP, over the swarm, or over the swarm behind NATs. */
export type Setting = 'direct' | 'swarm' | 'nat'

const DHT_IPS = [1, 2, 3, 4, 5].map((n) => `198.51.100.${n}`)
const DHT_PORT = '49737'
export const BOOTSTRAP = `${DHT_IPS[0]}:${DHT_PORT}`

export const publicIpOf = (host: number): string => `198.51.100.${10 + host}`

/** Like a home router, these rules accept only the responses to traffic from the inside. */
const ROUTER_RULES = `table ip router {
  chain outbound { type nat hook postrouting priority 100; oifname wire masquerade; }
  chain input { type filter hook input priority 0; iifname wire drop; }
  chain forward { type filter hook forward priority 0; iifname wire ct state != established drop; }
}`

/**
 * Hosts and a DHT in network namespaces, with no route to any other network.
 *
 *     host ─── router (only in the setting `nat`) ─── bridge, with the DHT
 */
export class PrivateInternet {
  readonly secret: string = randomBytes(32).toString('base64')
  readonly nodeFlags: string[] = []
  readonly hosts: NetworkNamespace[]
  private readonly t: Test
  private readonly setting: Setting
  private readonly core: NetworkNamespace

  constructor(t: Test, setting: Setting, hostCount = 3) {
    this.t = t
    this.setting = setting
    this.core = new NetworkNamespace(t)
    this.core.run('ip', 'link', 'add', 'hub', 'up', 'type', 'bridge')
    for (const ip of DHT_IPS) this.core.run('ip', 'addr', 'add', `${ip}/24`, 'dev', 'hub')
    this.hosts = Array.from({ length: hostCount }, (_, index) => this.addHost(index))
  }

  async startDht(): Promise<void> {
    const args = ['test/system/transports/dht.js', DHT_PORT, ...DHT_IPS]
    await once(this.spawn(this.core, args), 'message')
  }

  /** Starts the DHT if the setting needs it, and then one member on each host. */
  async startCluster(): Promise<MemberProcess[]> {
    if (this.setting !== 'direct') await this.startDht()
    return this.hosts.map((_, host) => this.startMember(host))
  }

  startMember(host: number, { id = `m${host}`, hasRandomKey = false } = {}): MemberProcess {
    const seeds = this.hosts.map((_, index) => `${publicIpOf(index)}:7946`)
    const network =
      this.setting === 'direct' ? { bind: seeds[host], seeds } : { bootstrap: [BOOTSTRAP] }
    const settings = JSON.stringify({ id, hasRandomKey, secret: this.secret, ...network })
    return new MemberProcess(
      id,
      this.spawn(this.hosts[host], ['test/system/transports/member.js', settings]),
    )
  }

  /** Runs Node.js in a namespace until the test ends. */
  spawn(space: NetworkNamespace, args: readonly string[]): ChildProcess {
    const stdio: StdioOptions = ['ignore', 'pipe', 'inherit', 'ipc']
    const child = spawn(
      'ip',
      ['netns', 'exec', space.name, process.execPath, ...this.nodeFlags, ...args],
      { stdio },
    )
    this.t.teardown(() => stopExample({ child }, 'SIGKILL'))
    return child
  }

  /**
   * Silently drops the packets between a host and the other members, or between the host and
   * everything including the DHT. Returns the function that heals the partition.
   */
  partition(host: number, from: 'members' | 'everything'): () => void {
    const far = from === 'members' ? `{ ${publicIpOf(0)}-${publicIpOf(2)} }` : '198.51.100.0/24'
    const others = this.hosts.filter((_, index) => index !== host)
    if (from === 'everything') others.push(this.core)
    this.hosts[host].rules(`iifname wire ip saddr ${far} drop`)
    for (const other of others) other.rules(`ip saddr ${publicIpOf(host)} drop`)
    return () => [this.hosts[host], ...others].forEach((space) => space.rules(''))
  }

  private addHost(index: number): NetworkNamespace {
    const edge = new NetworkNamespace(this.t)
    this.core.plug(`port${index}`, edge)
    edge.run('ip', 'addr', 'add', `${publicIpOf(index)}/24`, 'dev', 'wire')
    if (this.setting !== 'nat') return edge
    // All hosts have the same private address, so no host can reach another without hole punching.
    const host = new NetworkNamespace(this.t)
    edge.connect(host, 'lan')
    edge.run('ip', 'addr', 'add', '192.168.1.1/24', 'dev', 'lan')
    edge.run('sh', '-c', 'echo 1 > /proc/sys/net/ipv4/ip_forward')
    edge.run('nft', ROUTER_RULES)
    host.run('ip', 'addr', 'add', '192.168.1.2/24', 'dev', 'wire')
    host.run('ip', 'route', 'add', 'default', 'via', '192.168.1.1')
    return host
  }
}
