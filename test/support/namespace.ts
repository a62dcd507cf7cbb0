import { execFileSync, spawn, type ChildProcess, type StdioOptions } from 'node:child_process'
import { createInterface } from 'node:readline'
import type { Test } from 'tap'
import './children.js'

const MAIN = 'dist/lib/cli/main.js'
let made = 0

/**
 * Returns the reason why network namespaces cannot be used on this machine, or false if they can.
 */
export function withoutNamespaces(): string | false {
  if (process.getuid?.() !== 0) return 'only root may make network namespaces'
  try {
    execFileSync('ip', ['netns', 'list'], { stdio: 'pipe' })
    execFileSync('nft', ['--version'], { stdio: 'pipe' })
    return false
  } catch {
    return 'it needs iproute2 and nftables'
  }
}

/** An event that an agent has printed. */
export interface AgentEvent {
  readonly event: string
  readonly member?: string
  readonly state?: string
  readonly endpoint?: string
}

/** A `gyre agent` process in a network namespace, and the member states that it has reported. */
export class NamespaceAgent {
  readonly states = new Map<string, string>()
  readonly said: AgentEvent[] = []
  readonly id: string
  endpoint = ''
  readonly child: ChildProcess

  constructor(id: string, child: ChildProcess) {
    this.id = id
    this.child = child
    createInterface({ input: child.stdout! }).on('line', (line) => this.hear(JSON.parse(line)))
  }

  get live(): number {
    return [...this.states.values()].filter((state) => state === 'alive' || state === 'suspect')
      .length
  }

  private hear(said: AgentEvent): void {
    this.said.push(said)
    if (said.event === 'ready') this.endpoint = String(said.endpoint)
    if (said.event === 'member') this.states.set(String(said.member), String(said.state))
  }
}

/** A network namespace and the agents that run in it. Both are removed when the test ends. */
export class NetworkNamespace {
  readonly name: string = `gyre-${process.pid}-${++made}`
  readonly agents: NamespaceAgent[] = []
  private readonly children: ChildProcess[] = []

  constructor(t: Test) {
    execFileSync('ip', ['netns', 'add', this.name])
    t.teardown(async () => {
      const left = this.children.filter((child) => (child.exitCode ?? child.signalCode) === null)
      const gone = left.map((child) => new Promise((resolve) => child.once('close', resolve)))
      for (const child of left) child.kill('SIGKILL')
      await Promise.all(gone)
      execFileSync('ip', ['netns', 'del', this.name])
    })
    this.run('ip', 'link', 'set', 'lo', 'up')
  }

  run(command: string, ...args: readonly string[]): string {
    return execFileSync('ip', ['netns', 'exec', this.name, command, ...args], { encoding: 'utf8' })
  }

  /**
   * Connects this namespace to another with a veth pair. The interface is named `port` here and
   * `wire` in the other namespace.
   */
  connect(other: NetworkNamespace, port: string = 'wire'): void {
    const [near, far] = [`gy${process.pid}a`, `gy${process.pid}b`]
    execFileSync('ip', ['link', 'add', near, 'type', 'veth', 'peer', 'name', far])
    for (const [end, space, name] of [
      [near, this, port],
      [far, other, 'wire'],
    ] as const) {
      execFileSync('ip', ['link', 'set', end, 'netns', space.name])
      space.run('ip', 'link', 'set', end, 'name', name)
      space.run('ip', 'link', 'set', name, 'up')
    }
  }

  /** Connects a host to the bridge named `hub` in this namespace. */
  plug(port: string, host: NetworkNamespace): void {
    this.connect(host, port)
    this.run('ip', 'link', 'set', port, 'master', 'hub')
  }

  /** Replaces all firewall rules of the namespace. */
  rules(text: string): void {
    const chain = `chain input {\n type filter hook input priority 0;\n ${text}\n }`
    const input = `flush ruleset\ntable inet gyre {\n ${chain}\n}\n`
    execFileSync('ip', ['netns', 'exec', this.name, 'nft', '-f', '-'], { input })
  }

  /** Starts a process in this namespace. The process is killed when the test ends. */
  spawn(command: readonly string[], stdio: StdioOptions): ChildProcess {
    const child = spawn('ip', ['netns', 'exec', this.name, ...command], { stdio })
    this.children.push(child)
    return child
  }

  agent(id: string, ...flags: readonly string[]): NamespaceAgent {
    const command = [process.execPath, MAIN, 'agent', '--json', '--id', id, ...flags]
    const agent = new NamespaceAgent(id, this.spawn(command, ['ignore', 'pipe', 'ignore']))
    this.agents.push(agent)
    return agent
  }
}
