import { execFileSync } from 'node:child_process'
import { MemberProcess } from './member-process.js'

const PORT = 7946

/** Runs a batch of `ip` commands, optionally inside a network namespace. */
function ip(commands, namespace) {
  const flags = namespace === undefined ? [] : ['-n', namespace]
  execFileSync('ip', [...flags, '-force', '-batch', '-'], { input: commands.join('\n') })
}

/** Returns the `commandOf` of `BridgedHosts` for `gyre agent` with further flags. */
export const agentOnHost = (cliPath, flags) => (id, address, seed) => {
  const place = ['--id', id, '--bind', address, ...(seed ? ['--seed', seed] : [])]
  return [process.execPath, cliPath, 'agent', '--json', ...place, ...flags]
}

let networkCount = 0

/** A set of network namespaces that are connected by a bridge. Each runs at most one agent. */
export class BridgedHosts {
  #bridgeNamespace = `gyre-bench-${process.pid}-${++networkCount}`
  #hosts
  #commandOf

  /** `commandOf(id, address, seed)` returns the program and the arguments that start an agent. */
  constructor(count, commandOf) {
    if (process.getuid?.() !== 0)
      throw new Error('cannot create network namespaces; run this benchmark as root')
    this.#commandOf = commandOf
    this.#hosts = Array.from({ length: count }, (_, i) => ({
      name: `${this.#bridgeNamespace}-${i}`,
      port: `port${i}`,
      address: `10.0.0.${i + 1}`,
      mac: `02:00:00:00:00:${(i + 1).toString(16).padStart(2, '0')}`,
      agent: undefined,
    }))
  }

  build() {
    ip(this.#names.map((name) => `netns add ${name}`))
    const links = this.#hosts.flatMap(({ name, port, mac }) => [
      `link add ${port} type veth peer name wire address ${mac} netns ${name}`,
      `link set ${port} master hub up`,
    ])
    ip(['link add hub up type bridge', ...links], this.#bridgeNamespace)
    // Use static ARP entries, because all namespaces share one table of 1,024 dynamic entries,
    // which 33 hosts would overflow.
    const neighbours = this.#hosts.map(({ address, mac }) => {
      return `neigh add ${address} lladdr ${mac} dev wire nud permanent`
    })
    for (const { name, address } of this.#hosts) {
      const setup = ['link set lo up', `address add ${address}/24 dev wire`, 'link set wire up']
      ip([...setup, ...neighbours], name)
    }
  }

  get #names() {
    return [this.#bridgeNamespace, ...this.#hosts.map(({ name }) => name)]
  }

  start = (id, seed) => {
    const isFree = ({ agent }) => agent === undefined || agent.child.signalCode !== null
    const host = this.#hosts.find(isFree)
    ip([`link set ${host.port} master hub`], this.#bridgeNamespace)
    const program = this.#commandOf(id, `${host.address}:${PORT}`, seed)
    return (host.agent = new MemberProcess(
      id,
      'ip',
      ['netns', 'exec', host.name, ...program],
      'ignore',
    ))
  }

  /**
   * Detaches the agent's host from the bridge, which drops all of its traffic in both directions.
   */
  unplug = (agent) => {
    const { port } = this.#hosts.find((host) => host.agent === agent)
    ip([`link set ${port} nomaster`], this.#bridgeNamespace)
  }

  remove() {
    ip(this.#names.map((name) => `netns del ${name}`))
  }
}
