import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { Agent, get } from 'node:http'
import { connect, type Socket } from 'node:net'
import t, { type Test } from 'tap'
import { observe } from '../../lib/observe/index.js'
import type { Cluster, NetworkFault } from '../../lib/index.js'
import { componentsOf } from '../support/components.js'
import { cluster, join } from '../support/real-cluster.js'
import { until } from '../support/until.js'

// These tests check what health probes and Prometheus see when a member or its cluster has a
// problem.

interface Answer {
  readonly status: number
  readonly text: string
}

async function observed(t: Test, one: Cluster): Promise<{ get(path: string): Promise<Answer> }> {
  const observer = observe(one)
  t.teardown(() => observer.close())
  const url = await observer.listen()
  const get = async (path: string): Promise<Answer> => {
    const answer = await fetch(new URL(path, url))
    return { status: answer.status, text: await answer.text() }
  }
  return { get }
}

t.test('/healthz fails only for problems that a restart would fix', async (t) => {
  const one = await join(t, { id: 'a' })
  const { get } = await observed(t, one)
  const { version } = JSON.parse(readFileSync('package.json', 'utf8'))
  const info = `gyre_info{cluster="gyre",version="${version}",id="a"} 1\n`
  t.ok((await get('metrics')).text.includes(info), info)
  const { networkFaults } = componentsOf(one)
  const has = (code: NetworkFault['code'], member: string): void => {
    const diagnosed = [{ code, member, sentence: 'restart this member' }]
    Object.assign(networkFaults, { diagnosed, dueAt: 1e15 })
  }
  const codes = [
    'ADDRESS_SHARED',
    'CLOCK_SKEW',
    'NOT_REACHED',
    'NO_DATAGRAMS',
    'NO_STREAMS',
  ] as const
  for (const code of codes) {
    has(code, 'a')
    t.match(await get('healthz'), { status: 200, text: 'ok\n' }, code)
    t.match(await get('readyz'), { status: 200 }, code)
    const told = `gyre_member_fault{cluster="gyre",member="a",code="${code}"} 1\n`
    const { text } = await get('metrics')
    t.ok(text.includes(told), told)
    t.ok(text.includes(`gyre_network_faults{cluster="gyre",code="${code}"} 1\n`), code)
  }
  has('ADDRESS_LOST', 'b')
  t.match(
    await get('healthz'),
    { status: 200 },
    'the problem of another member does not fail the check',
  )
  has('ADDRESS_LOST', 'a')
  t.match(await get('healthz'), { status: 503, text: /restart this member/ })
  t.match(await get('readyz'), { status: 200 })
  has('NOT_REACHED', 'a')
  await one.close()
  t.match(await get('healthz'), { status: 503, text: /the member has shut down/ })
  t.match(await get('readyz'), { status: 503, text: /the member is closed/ })
  const { text } = await get('metrics')
  t.notMatch(
    text,
    /^gyre_(info|members|alone|ring_slots)\{/m,
    'a closed member exports no stale gauges',
  )
  t.match(text, /^gyre_probes_total\{/m)
})

t.test('/healthz stays healthy if another member dies or takes over the id', async (t) => {
  const [seed, one] = await cluster(t, 2, { profile: 'local' })
  const { get } = await observed(t, one)
  await seed.close()
  await until(async () =>
    /gyre_member_down\{cluster="gyre",member="m0"\} 1/.test((await get('metrics')).text),
  )
  t.match((await get('metrics')).text, 'gyre_alone{cluster="gyre"} 1\n')
  for (const path of ['healthz', 'readyz']) t.match(await get(path), { status: 200 }, path)
  const rival = await join(t, { id: 'm1', seeds: [one.self.endpoint] })
  await until(() => one.closed)
  const text = `the process at ${rival.self.endpoint} has taken over the id "m1"; restarting the local process will not help\n`
  t.match(await get('healthz'), { status: 200, text })
  t.match(await get('readyz'), { status: 503 })
})

t.test('incomplete requests and idle connections do not block a health probe', async (t) => {
  const observer = observe(await join(t, { id: 'a' }))
  t.teardown(() => observer.close())
  const url = new URL(await observer.listen())
  const isWell = async (agent?: Agent): Promise<boolean> => {
    const [answer] = await once(get(new URL('healthz', url), { agent }), 'response')
    answer.resume()
    return answer.statusCode === 200
  }
  const agent = new Agent({ keepAlive: true })
  t.teardown(() => agent.destroy())
  t.ok(await isWell(agent))
  const held: Socket[] = []
  for (let i = 0; i < 515; i++) {
    const socket = connect(Number(url.port), url.hostname).on('error', () => {})
    await once(socket, 'connect')
    socket.write('GET / HTTP/1.1\r\nX: ')
    held.push(socket)
  }
  t.teardown(() => held.map((socket) => socket.destroy()))
  t.ok(await isWell(), 'the oldest connections are closed to make room')
  await until(() => held[0].closed && held[1].closed)
  t.notOk(held[514].closed)
})

t.test('an asynchronous readiness condition is awaited, with a timeout', async (t) => {
  const answers = [Promise.resolve(true), Promise.resolve(false), new Promise<boolean>(() => {})]
  const observer = observe(await join(t, { id: 'a' }), { ready: () => answers.shift() ?? false })
  t.teardown(() => observer.close())
  const url = new URL('readyz', await observer.listen())
  for (const status of [200, 503, 503]) t.equal((await fetch(url)).status, status)
})

t.test('/healthz reports stuck workers without failing', async (t) => {
  const one = await join(t, { id: 'a' })
  one.on('fault', () => {})
  const ring = one.ring('jobs', { slots: 1, drainMs: 100 })
  await ring.settled()
  const remove = ring.each(() => new Promise(() => {}))
  remove()
  ring.reportStaleToken(`${BigInt(ring.ownerOfSlot(0)?.term ?? 0) + 1_000n}`, 0)
  await once(one, 'fault')
  const { get } = await observed(t, one)
  t.match(await get('healthz'), { status: 200, text: /^ok; 1 of the workers in ring "jobs"/ })
})
