import t from 'tap'
import { simulate } from '../../../../sim/index.js'

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString()
const bytes = (what: string): Uint8Array => Buffer.from(what)

t.test('handlers and callers may reuse their buffers and values immediately', async (t) => {
  const names = ['ann', 'bob', 'cat']
  const [reused, value] = [Buffer.alloc(3), { name: '' }]
  const fill = ({ body }: { body: Uint8Array }): Uint8Array => reused.fill(body)
  const set = ({ body }: { body: string }): typeof value => Object.assign(value, { name: body })
  await simulate({ nodes: 2, seed: 11 }, async (world) => {
    const clusters = await world.joinAll()
    const rings = clusters.map((cluster) => cluster.ring('jobs', { slots: 64 }))
    await Promise.all(rings.map((ring) => ring.settled()))
    const routes = rings.map((ring) => ring.route<string, typeof value>('typed'))
    const topics = clusters.map((cluster) => cluster.topic<string, typeof value>('typed'))
    for (const typed of [...routes, ...topics]) typed.handle(set)
    for (const cluster of clusters) cluster.handle('fill', fill)
    for (const ring of rings) {
      ring.handle('do', fill)
      ring.peers.handle('fill', (body) => fill({ body }))
      ring.handle('key', ({ key }) => world.sleep(1).then(() => key as Uint8Array))
    }
    const owner = rings[0].owner('x')!.member.id
    for (const [i, { id }] of clusters.entries()) {
      const key = Buffer.alloc(3)
      const ways = {
        forward: (name: string) => rings[i].forward('do', 'x', bytes(name)).then(text),
        request: (name: string) => clusters[i].request(owner, 'fill', bytes(name)).then(text),
        peers: (name: string) =>
          rings[i].peers.request(clusters[1 - i].id, 'fill', bytes(name)).then(text),
        route: (name: string) => routes[i].forward('x', name).then((answer) => answer.name),
        topic: (name: string) => topics[i].request(owner, name).then((answer) => answer.name),
        key: (name: string) => rings[i].forward('key', key.fill(name), bytes('')).then(text),
      }
      for (const [way, ask] of Object.entries(ways)) {
        t.same(await Promise.all(names.map(ask)), names, `${way}, at ${id}`)
      }
    }
  })
})
