import t, { type Test } from 'tap'
import { fetchOnRing, type HttpOnRingOptions } from '../../../lib/adapters/http/index.js'
import type { GyreError } from '../../../lib/index.js'
import { agent, ask } from '../../support/ask.js'
import { raw } from '../../support/raw.js'
import { until } from '../../support/until.js'
import { type WebNode, webNode } from '../../support/web-nodes.js'

t.teardown(() => agent.destroy())

const EXPLANATION = /two owners of the key in a row stopped responding/

/**
 * Starts a front member without slots, and three owners. `receive` runs on each owner that receives
 * a request, which is answered only if `receive` returns true.
 */
async function start(t: Test, receive: (node: WebNode, count: number) => boolean) {
  const all: WebNode[] = []
  const fetchers: ReturnType<typeof fetchOnRing>[] = []
  const [receivers, faults] = [[] as string[], [] as GyreError[]]
  for (let index = 0; index < 4; index++) {
    const isAnswered = (): boolean => receive(all[index], receivers.push(`m${index}`))
    const upgrade: HttpOnRingOptions['upgrade'] = (_request, socket) => {
      socket.destroy()
      isAnswered()
    }
    const node = await webNode(
      t,
      `m${index}`,
      all.slice(0, 1),
      (_request, response) => {
        if (isAnswered()) response.end('done')
      },
      { upgrade, drainMs: 100, profile: 'local' },
    )
    node.server.prependListener('request', ({ socket }) =>
      node.server.once('crash', () => socket.destroy()),
    )
    const keyOf = (): string => 'key'
    fetchers.push(fetchOnRing(node.ring, { keyOf }, () => (isAnswered(), new Promise(() => {}))))
    node.cluster.on('fault', (error) => void (index === 0 && faults.push(error)))
    all.push(node)
  }
  all[0].cluster.setTraits({ weight: 0 })
  await until(
    () => all[0].ring.owned.length === 0 && all.slice(1).every(({ ring }) => ring.owned.length > 0),
  )
  await Promise.all(all.map(({ ring }) => ring.settled()))
  const reports = (): string[] =>
    faults.filter(({ code }) => code === 'CALL_LOST').map(({ message }) => message)
  return { all, port: all[0].port, fetch: fetchers[0], receivers, reports }
}

function crash({ cluster, server }: WebNode): boolean {
  void cluster.close()
  server.close().closeAllConnections()
  // The connections to the peer port would outlast the member.
  server.emit('crash')
  return false
}

const REQUESTS: Record<string, (front: Awaited<ReturnType<typeof start>>) => Promise<string>> = {
  'a request': async ({ port }) => Object.values(await ask(port, 'GET', '/key')).join(' '),
  'an upgrade': ({ port }) => {
    return raw(
      port,
      'GET /key HTTP/1.1\r\nhost: a\r\nconnection: upgrade\r\nupgrade: websocket\r\n\r\n',
    )
  },
  'a request to fetchOnRing': async ({ fetch }) => {
    const response = await fetch(new Request('http://localhost/key'))
    return `${response.status} ${await response.text()}`
  },
}

for (const [name, send] of Object.entries(REQUESTS)) {
  t.test(`${name} that crashes two owners receives a 502 with the reason`, async (t) => {
    const front = await start(t, crash)
    const response = await send(front)
    t.match(response, /^(HTTP\/1.1 )?502 /)
    t.match(response, EXPLANATION)
    t.equal(front.receivers.length, 2)
    t.match(front.reports(), [new RegExp(front.receivers.map((id) => `"${id}"`).join(' and '))])
  })
}

t.test('an owner that has left does not count as a crash', async (t) => {
  const { port, receivers } = await start(t, (node, count) => {
    if (count === 1) void node.cluster.leave().then(() => crash(node))
    return count === 2 ? crash(node) : count === 3
  })
  t.same(await ask(port, 'GET', '/key'), { status: 200, body: 'done' })
  t.equal(receivers.length, 3)
})

t.test('an owner that refuses the connection does not count as a crash', async (t) => {
  const { all, port, receivers } = await start(t, (node, count) => count > 1 || crash(node))
  const { id } = all[0].ring.owner('key')!.member
  crash(all.find(({ cluster }) => cluster.id === id)!)
  t.same(await ask(port, 'GET', '/key'), { status: 200, body: 'done' })
  t.equal(receivers.length, 2)
})
