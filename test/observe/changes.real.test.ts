import { EventEmitter } from 'node:events'
import t from 'tap'
import { ClusterEventStream } from '../../lib/observe/cluster-event-stream.js'
import type { PastChange } from '../../lib/observe/membership-history.js'
import { observe } from '../../lib/observe/index.js'
import { StatusEndpoints } from '../../lib/observe/status-endpoints.js'
import type { Cluster, Member } from '../../lib/index.js'
import { cluster } from '../support/real-cluster.js'

// These tests cover two data sources of the status page: recent membership changes, and links to
// the pages of other members.

const memberOf = (id: string, more: Partial<Member> = {}): Member => {
  return { id, state: 'alive', weight: 1, ...more } as Member
}

t.test('a member retains the membership changes of the last hour', async (t) => {
  let now = Date.parse('2030-01-01T12:00:00Z')
  t.intercept(Date, 'now', { value: () => now })
  const emitter = new EventEmitter()
  const fake = Object.assign(emitter, {
    id: 'a',
    members: ['a', 'b', 'c'].map((id) => memberOf(id)),
  })
  const events = new ClusterEventStream(fake as unknown as Cluster)
  t.teardown(() => events.close())
  const tell = (id: string, was: string, more: Partial<Member> = {}): void => {
    now += 1_000
    emitter.emit('member', memberOf(id, more), was)
  }
  const told = (from = 0): unknown[] => {
    const { changes } = events.recent.after(from)
    return changes.map(({ what, member, awayMs, weight }) => [what, member, awayMs ?? weight])
  }
  t.same(events.recent.after(0), { since: '2030-01-01T12:00:00.000Z', last: 0, changes: [] })
  tell('b', 'alive', { state: 'suspect' })
  tell('b', 'suspect', { state: 'faulty' })
  tell('b', 'faulty')
  tell('c', 'alive', { weight: 0 })
  tell('c', 'alive', { weight: 0, zone: 'north' })
  tell('d', 'absent', { state: 'faulty' })
  tell('d', 'faulty', { state: 'left' })
  tell('e', 'absent')
  tell('e', 'alive', { state: 'left' })
  emitter.emit('forgotten', memberOf('e'))
  tell('e', 'left')
  emitter.emit('alone')
  emitter.emit('superseded', '10.0.0.1:7946')
  emitter.emit('closed')
  t.same(told(), [
    ['missing', 'b', undefined],
    ['back', 'b', 1_000],
    ['weight', 'c', 0],
    ['forgotten', 'd', undefined],
    ['joined', 'e', undefined],
    ['left', 'e', undefined],
    ['back', 'e', undefined],
    ['alone', 'a', undefined],
    ['superseded', 'a', undefined],
    ['closed', 'a', undefined],
  ])
  t.equal(told(8).length, 2, 'only changes that the reader lacks are returned')
  now += 3_600_000 - 5_000
  t.equal(told().length, 7)
  t.match(events.recent.after(0), { since: '2030-01-01T12:00:05.000Z', last: 10 })
  for (let i = 0; i < 300; i++) tell(`n${i}`, 'absent')
  const { since, changes } = events.recent.after(0)
  t.same([changes.length, changes[0].member], [200, 'n100'])
  t.equal(Date.parse(changes[0].at) - Date.parse(since), 1_000, 'older changes have expired')
})

t.test('the status page links only to the reachable pages of other members', async (t) => {
  const at = { b: '10.0.0.2:7946', c: '10.0.0.3:7946', d: '10.0.0.1:7947', e: '[fd00::5]:7946' }
  const told: Readonly<Record<string, string>> = {
    b: '0.0.0.0:9700',
    // Member c listens on the loopback address of another host, so its page is unreachable from
    // here.
    c: '127.0.0.1:9700',
    d: '127.0.0.1:9701',
    e: '[::]:9700',
    f: '10.0.0.6:9700',
    g: 'javascript:alert(1)',
  }
  const members = ['a', ...Object.keys(told)].map((id) => memberOf(id))
  const asked: string[] = []
  const fake = {
    id: 'a',
    members,
    self: { endpoint: '10.0.0.1:7946' },
    // Member f is forgotten while the query is in flight.
    member: (id: string) =>
      id === 'f' ? undefined : { endpoint: '10.0.0.7:7946', ...endpointOf(id) },
    async *query(_topic: string, _body: unknown, { filter }: { filter(one: Member): boolean }) {
      for (const { id } of members.filter(filter)) {
        asked.push(id)
        yield { member: id, body: Buffer.from(told[id]) }
      }
      yield { member: 'x', error: new Error('no handler') }
    },
  }
  function endpointOf(id: string): object {
    return id in at ? { endpoint: at[id as keyof typeof at] } : {}
  }
  const events = { recent: {} } as unknown as ClusterEventStream
  const views = new StatusEndpoints(fake as unknown as Cluster, events.recent, () => true)
  const [pages, again] = await Promise.all([views.pages(), views.pages()])
  t.same(pages, {
    b: 'http://10.0.0.2:9700/',
    d: 'http://127.0.0.1:9701/',
    e: 'http://[fd00::5]:9700/',
  })
  t.equal(again, pages, 'readers share one cached response')
  t.same(asked, Object.keys(told))
})

t.test('members exchange the addresses of their admin servers', async (t) => {
  const all = await cluster(t, 2)
  const observers = [...all, all[1]].map((one) => observe(one))
  const urls: string[] = []
  for (const one of observers) {
    t.teardown(() => one.close())
    urls.push(await one.listen())
  }
  const read = async (path: string): Promise<unknown> =>
    (await fetch(new URL(path, urls[0]))).json()
  t.same(
    await read('pages'),
    { m1: urls[1] },
    'the first address is used for a member with two admin servers',
  )
  await observers[1].close()
  t.same(await read('pages'), {})
  const { last, changes } = (await read('changes?after=0')) as {
    last: number
    changes: PastChange[]
  }
  t.equal(changes.length, last)
})
