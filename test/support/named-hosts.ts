import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join as pathTo } from 'node:path'
import type { Test } from 'tap'
import { NetworkNamespace } from './namespace.js'
import { until } from './until.js'

/** A process on a host, and everything that it has printed. */
export interface HostProcess {
  readonly child: ChildProcess
  output: string
}

/** The addresses of one host. Each address includes its prefix length, as in `10.0.0.5/24`. */
export interface HostOptions {
  /** The addresses of the interface `wire`, which connects all hosts. */
  readonly addresses: readonly string[]
  /** The address of a first interface, `eth0`, which leads to no other host. */
  readonly decoy?: string | undefined
  /** Additional lines for the host's /etc/hosts. */
  readonly hostsFile?: string | undefined
}

/**
 * Hosts in network namespaces, connected by a bridge that has no route to any other network. Each
 * host has its own host name, and resolves names through dnsmasq on its loopback interface.
 */
export class NamedHosts {
  private readonly t: Test
  private readonly hub: NetworkNamespace
  private readonly dir: string = mkdtempSync(pathTo(tmpdir(), 'gyre-hosts-'))
  private readonly records: string = pathTo(this.dir, 'records')
  private readonly servers: HostProcess[] = []
  private readonly started: HostProcess[] = []

  constructor(t: Test) {
    this.t = t
    this.hub = new NetworkNamespace(t)
    this.hub.run('ip', 'link', 'add', 'hub', 'up', 'type', 'bridge', 'mcast_snooping', '0')
    writeFileSync(this.records, '')
    writeFileSync(pathTo(this.dir, 'resolv.conf'), 'nameserver 127.0.0.1\n')
    t.teardown(() => {
      for (const { child } of this.started) child.kill('SIGKILL')
      rmSync(this.dir, { recursive: true })
    })
  }

  async add({ addresses, decoy, hostsFile = '' }: HostOptions): Promise<NetworkNamespace> {
    const host = new NetworkNamespace(this.t)
    const assign = (address: string, device: string): void => {
      const flags = address.includes(':') ? ['nodad'] : []
      host.run('ip', 'address', 'add', address, 'dev', device, ...flags)
    }
    if (decoy !== undefined) {
      host.run('ip', 'link', 'add', 'eth0', 'up', 'type', 'veth', 'peer', 'name', 'dead-end')
      host.run('ip', 'link', 'set', 'dead-end', 'up')
      assign(decoy, 'eth0')
    }
    this.hub.plug(`port${this.servers.length}`, host)
    for (const address of addresses) assign(address, 'wire')
    // Node.js does not list an interface until the kernel has noticed its carrier.
    const devices = decoy === undefined ? ['wire'] : ['wire', 'eth0']
    await until(() =>
      devices.every((name) => host.run('ip', 'link', 'show', name).includes('state UP')),
    )
    writeFileSync(pathTo(this.dir, host.name), `127.0.0.1 localhost\n${hostsFile}\n`)
    const server = this.start(host, [
      ...'dnsmasq --no-daemon --conf-file=/dev/null --no-resolv --no-hosts --local=/#/'.split(' '),
      `--addn-hosts=${this.records}`,
    ])
    this.servers.push(server)
    await until(() => server.output.includes(this.records))
    return host
  }

  /** Replaces all DNS records, so that `name` resolves to the given IP addresses. */
  async publish(name: string, ips: readonly string[]): Promise<void> {
    writeFileSync(this.records, ips.map((ip) => `${ip} ${name}\n`).join(''))
    for (const server of this.servers) {
      server.output = ''
      server.child.kill('SIGHUP')
      await until(() => server.output.includes(this.records))
    }
  }

  /** Starts a command on a host. The process is killed when the test ends. */
  start(
    host: NetworkNamespace,
    command: readonly string[],
    env: NodeJS.ProcessEnv = {},
  ): HostProcess {
    const setup = `mount --bind "$0/resolv.conf" /etc/resolv.conf && mount --bind "$0/$1" /etc/hosts && hostname "$1" && shift && exec "$@"`
    const isolated = ['unshare', '--uts', '--mount', 'sh', '-c', setup, this.dir, host.name]
    const child = spawn('ip', ['netns', 'exec', host.name, ...isolated, ...command], {
      env: { PATH: process.env.PATH, ...env },
    })
    const started = { child, output: '' }
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (text) => (started.output += String(text)))
    }
    this.started.push(started)
    return started
  }

  /** Runs a command on a host, and resolves with its output. */
  async run(host: NetworkNamespace, command: readonly string[]): Promise<string> {
    const started = this.start(host, command)
    await once(started.child, 'close')
    return started.output
  }
}
