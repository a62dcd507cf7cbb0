import t from 'tap'
import { parseEndpoint } from '../../lib/base/endpoint.js'
import { combineSources } from '../../lib/membership/discovery/discovery.js'
import { type Discovery, type Tracing, joinCluster } from '../../lib/index.js'
import { bindUdp } from '../../lib/network/transport/index.js'

const found = { endpoints: [parseEndpoint('127.0.0.1:1')], failures: [] }

t.test(
  'errors thrown while a discovery source subscribes or unsubscribes are reported as failures',
  async (t) => {
    const fail = (): never => {
      throw new Error('registry down')
    }
    let withdrawn = 0
    const find = async (): Promise<typeof found> => found
    const sources = [
      { find, watch: fail, announce: () => fail },
      { find, watch: async () => fail(), announce: async () => () => void withdrawn++ },
      { find },
    ] as unknown as Discovery[]
    const all = combineSources(sources)
    const stops = [all.watch?.(() => {}), all.announce?.(found.endpoints[0])]
    for (const stop of stops) stop?.()
    const { endpoints, failures } = await all.find()
    t.same([endpoints, failures.length, withdrawn], [found.endpoints, 3, 1])
  },
)

t.test('a discovery source that hangs is reported even if it has responded before', async (t) => {
  let now = 0
  t.intercept(performance, 'now', { value: () => now })
  let answer: ((value: typeof found) => void) | undefined
  const lookups = [Promise.resolve(found), new Promise<typeof found>((done) => (answer = done))]
  const all = combineSources([
    { find: () => lookups.shift() as Promise<typeof found> },
    { find: async () => found },
  ])
  await all.find()
  t.same((await all.find()).failures, [])
  now += 10_000
  t.match((await all.find()).failures, [{ message: /has not finished yet/ }])
  answer?.(found)
})

t.test('leave() closes the member even if its transport throws', async (t) => {
  const cluster = await joinCluster({
    bind: '127.0.0.1:0',
    transport: async (at) => {
      const closeStreams = (): Promise<void> => Promise.reject(new Error('no streams'))
      return Object.assign(await bindUdp(at), { closeStreams })
    },
  })
  t.teardown(() => cluster.close())
  const faults: string[] = []
  cluster.on('fault', ({ message }) => void faults.push(message))
  await cluster.leave()
  t.same([cluster.phase, faults], ['closed', ['the transport threw: no streams']])
})

t.test('a tracing hook may return a thenable instead of a promise', async (t) => {
  const outgoing = (_about: unknown, call: (context: string) => Promise<unknown>): unknown => ({
    // oxlint-disable-next-line unicorn/no-thenable
    then: (resolve: () => void, reject: () => void) => call('').then(resolve, reject),
  })
  const tracing = { outgoing, incoming: (_about, _context, handle) => handle() } as Tracing
  const cluster = await joinCluster({ id: 'a', bind: '127.0.0.1:0', tracing })
  t.teardown(() => cluster.close())
  cluster.handle('echo', ({ body }) => body)
  t.equal(String(await cluster.request('a', 'echo', Buffer.from('hello'))), 'hello')
})
