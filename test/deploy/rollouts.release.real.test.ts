import { once } from 'node:events'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { newKey } from '../../lib/index.js'
import { type HostProcess, NamedHosts } from '../support/named-hosts.js'
import { type NetworkNamespace, withoutNamespaces } from '../support/namespace.js'
import { rounds } from '../support/rounds.js'
import { isSoak } from '../support/soak.js'
import { until } from '../support/until.js'
import { compileService } from './platforms/new-service.js'

// Replaces the pods of the service of `gyre init` as a StatefulSet does, which waits for nothing but
// /readyz. The short form runs two pods, and only the rollout that stops.

const PODS = rounds(3, 2)
const USERS = 100
/** The long form outlasts the five minutes for which a member waits for a fixed list of seeds. */
const STOPPED_MS = rounds(320_000, 3_000)
const CLUSTER_KEY = newKey()
const dir = t.testdir()
compileService(dir)

interface Pod {
  readonly host: NetworkNamespace
  readonly service: HostProcess
}

/** Pods that keep their ids but get new addresses, all of which one DNS name lists. */
class StatefulSet {
  readonly pods: Pod[] = []
  readonly ips: string[] = []
  private readonly network: NamedHosts
  private started = 0

  constructor(t: Test) {
    this.network = new NamedHosts(t)
  }

  /** Starts each pod when the previous pod is ready. */
  async create(): Promise<void> {
    for (let n = 0; n < PODS; n++) await this.waitUntilReady(await this.start(n, 0))
  }

  /** Replaces the pods from the last to the first, and cuts off each new host at first. */
  async roll(cutMsOf: (n: number) => number): Promise<void> {
    for (let n = PODS - 1; n >= 0; n--) {
      const { child } = this.pods[n].service
      child.kill('SIGTERM')
      await once(child, 'exit')
      await this.waitUntilReady(await this.start(n, cutMsOf(n)))
    }
  }

  /** Adds a visit for each user, and returns how many users now have the expected count. */
  async visit(expected: number): Promise<number> {
    const counts = await this.get(this.pods[0], `/visits/user-{1..${USERS}}`)
    return counts.split('\n').filter((count) => count === String(expected)).length
  }

  probe(pod: Pod): Promise<string> {
    return this.get(pod, '/readyz')
  }

  /** Only the admin port gives the reason why a pod is not ready. */
  explain(pod: Pod): Promise<string> {
    return this.get(pod, '/readyz', 9700)
  }

  private async start(n: number, cutMs: number): Promise<Pod> {
    const ip = (this.ips[n] = `10.77.0.${++this.started}`)
    const host = await this.network.add({ addresses: [`${ip}/24`] })
    if (cutMs > 0) {
      host.rules('iifname "wire" drop')
      const chain = '{ type filter hook output priority 0; oifname "wire" drop; }'
      host.run('nft', `add chain inet gyre output ${chain}`)
    }
    await this.network.publish('members', this.ips)
    const env = {
      CLUSTER_KEY,
      STORE: 'memory',
      MEMBER: `pod-${n}`,
      BIND: `${ip}:7946`,
      SEEDS: 'members:7946',
      PAGE: '127.0.0.1:9700',
    }
    const service = this.network.start(host, [process.execPath, join(dir, 'main.js')], env)
    this.pods[n] = { host, service }
    // The cut is timed from the first output, so that a slow start does not use it up.
    await until(() => service.output !== '')
    if (cutMs > 0 && cutMs < Infinity) {
      const timer = setTimeout(() => host.rules(''), cutMs)
      service.child.once('exit', () => clearTimeout(timer))
    }
    return this.pods[n]
  }

  private async waitUntilReady(pod: Pod): Promise<void> {
    const { service } = pod
    while (!(await this.probe(pod)).startsWith('HTTP/1.1 200')) {
      if (service.child.stdout!.closed) throw new Error(`the pod has exited:\n${service.output}`)
      await sleep(1_000)
    }
  }

  /** Returns the responses to the paths that bash expands. A Node.js client would cost more CPU time. */
  private get({ host }: Pod, paths: string, port = 3000): Promise<string> {
    const request = `{ printf 'GET %s HTTP/1.0\\r\\n\\r\\n' $path >&0; cat; } <>/dev/tcp/127.0.0.1/${port}`
    return this.network.run(host, [
      'bash',
      '--norc',
      '-c',
      `for path in ${paths}; do ${request}; done`,
    ])
  }
}

const skip = withoutNamespaces()
const timeout = STOPPED_MS + 240_000
t.jobs = 4
t.setTimeout(timeout)

t.test(
  'a rollout stops at a new host whose packets are all dropped',
  { skip, timeout },
  async (t) => {
    const set = new StatefulSet(t)
    await set.create()
    t.equal(await set.visit(1), USERS)
    const [old, last] = [[...set.pods], PODS - 1]
    let isPolicyWrong = true
    const rollout = set.roll(() => (isPolicyWrong ? Infinity : 0))
    await until(
      () => set.pods[last] !== old[last] && /listening/.test(set.pods[last].service.output),
    )
    await sleep(STOPPED_MS)
    t.equal(old.filter(({ service }) => service.child.killed).length, 1, 'one pod was stopped')
    t.match(await set.probe(set.pods[last]), /^HTTP\/1.1 503/)
    const response = await set.explain(set.pods[last])
    t.match(response, /^HTTP\/1.1 503.*"visits" has not received its copies/s)
    for (const ip of set.ips.slice(0, last)) t.match(response, `${ip}:7946`)
    t.equal(await set.visit(2), USERS, 'the other pods keep serving')
    if (!t.passing()) return void rollout.catch(() => {})
    isPolicyWrong = false
    set.pods[last].host.rules('')
    await rollout
    t.equal(await set.visit(3), USERS, 'the rollout completes after the network is repaired')
  },
)

for (const seconds of isSoak ? [2, 12, 60] : []) {
  t.test(
    `new hosts that are cut off for ${seconds} s lose nothing`,
    { skip, timeout },
    async (t) => {
      const set = new StatefulSet(t)
      await set.create()
      t.equal(await set.visit(1), USERS)
      await set.roll(() => seconds * 1_000)
      t.equal(await set.visit(2), USERS)
    },
  )
}
