import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { stopExample } from '../support/example-process.js'
import { withoutNamespaces } from '../support/namespace.js'
import { until } from '../support/until.js'
import { BOOTSTRAP, PrivateInternet, publicIpOf } from '../system/transports/private-internet.js'

/** After an outage of this length, hyperdht has given up on registering a member's key. */
const OUTAGE_MS = 15_000
const options = { skip: withoutNamespaces(), timeout: 300_000 }
t.setTimeout(600_000)
t.jobs = 2

/** Returns the set of jobs that the example currently runs. */
function jobsOf(child: ChildProcess): Set<string> {
  const jobs = new Set<string>()
  createInterface({ input: child.stdout! }).on('line', (line) => {
    const [, job, verb] = line.split(' ')
    if (verb === 'runs') jobs.add(job)
    else jobs.delete(job)
  })
  return jobs
}

t.test('the guide shows the example in full', async (t) => {
  const program = readFileSync('examples/swarm.js', 'utf8').replace(/^\/\/.*\n/gm, '')
  t.ok(readFileSync('docs/guides/swarm.md', 'utf8').includes(program))
})

t.test('the example shares its jobs between two machines behind NATs', options, async (t) => {
  const network = new PrivateInternet(t, 'nat', 2)
  const file = `${t.testdir({ 'swarm.key': `${network.secret}\n` })}/swarm.key`
  await network.startDht()
  const [alice, bob] = ['alice', 'bob'].map((id, host) =>
    network.spawn(network.hosts[host], ['examples/swarm.js', file, id, BOOTSTRAP]),
  )
  const [first, second] = [jobsOf(alice), jobsOf(bob)]
  await until(
    () => first.size > 0 && second.size > 0 && [...first, ...second].sort().join('') === '01234567',
  )
  for (const signal of ['SIGINT', 'SIGHUP'] as const) bob.kill(signal)
  await stopExample({ child: bob })
  t.equal(bob.exitCode, 0)
  await until(() => first.size === 8)
})

t.test(
  'sidecars report that the DHT is down, and share requests once it is up',
  options,
  async (t) => {
    const network = new PrivateInternet(t, 'swarm', 2)
    const service = 'url: "http://127.0.0.1:3000", listen: "0.0.0.0:8080", key: path 1, slots: 16'
    const swarm = `swarm: \${FILE}\nbootstrap: ${BOOTSTRAP}\nbind: 0.0.0.0:7946`
    const folder = t.testdir({
      'swarm.key': network.secret,
      'm0.yaml': `${swarm}\nservice: { ${service}, address: "${publicIpOf(0)}:8080" }`,
      'm1.yaml': `${swarm}\nadvertise: ${publicIpOf(1)}:7946\nservice: { ${service} }`,
    })
    chmodSync(`${folder}/swarm.key`, 0o600)
    const agents = network.hosts.map((host, i) => {
      network.spawn(host, [
        '-e',
        `http.createServer((_, response) => response.end('m${i}')).listen(3000)`,
      ])
      return host.agent(
        `m${i}`,
        '--config',
        `${folder}/m${i}.yaml`,
        '--env',
        `FILE=${folder}/swarm.key`,
      )
    })
    await until(() =>
      agents.every(({ said }) => JSON.stringify(said).includes('the DHT is not responding')),
    )
    await sleep(OUTAGE_MS)
    await network.startDht()
    await until(() => agents.every(({ live }) => live === 1))
    t.match(agents, [{ endpoint: /^\[fd/ }, { endpoint: `${publicIpOf(1)}:7946` }])

    const client = `for (const ip of process.argv.slice(1)) {
    const owners = new Set()
    for (let key = 0; !owners.has('m0') || !owners.has('m1'); key++)
      owners.add(await (await fetch('http://' + ip + ':8080/' + key)).text())
    console.log(...[...owners].sort())
  }`
    const args = ['--input-type=module', '-e', client, publicIpOf(0), publicIpOf(1)]
    t.equal(await text(network.spawn(network.hosts[0], args).stdout!), 'm0 m1\nm0 m1\n')
    agents[0].child.kill()
    t.strictSame(await once(agents[0].child, 'exit'), [0, null])
  },
)
