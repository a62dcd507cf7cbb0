import t from 'tap'
import { Flush } from '../../../lib/cluster/messages/flush.js'
import { LinkRegistry } from '../../../lib/cluster/messages/link-registry.js'
import { RpcChannel, serveCalls } from '../../../lib/cluster/messages/rpc-channel.js'
import { encodeLinks } from '../../../lib/wire/index.js'
import { systemRuntime } from '../../../lib/runtime/index.js'
import { HandStream, turns } from '../../support/hand-stream.js'

const OPEN = { id: 1, topic: 'news', frames: [], end: 0, received: 0 }
const FRAME = { ...OPEN, topic: '', frames: [Buffer.from('a')] }

function setUp() {
  const events: string[] = []
  const fault = (error: unknown): void => void events.push(String(error))
  const registry: LinkRegistry = new LinkRegistry({
    id: 'c',
    runtime: systemRuntime,
    fault,
    flush: new Flush(systemRuntime, fault),
    instanceOf: () => 'first',
    channels: () => ({
      openLink: (link) => channel.openLink(link),
      hasLinks: () => channel.hasLinks,
      probe: async () => false,
    }),
  })
  const peer = { services: registry.services, peer: 'b', instance: 'first' }
  const stream = new HandStream()
  const channel = new RpcChannel(stream, systemRuntime, 'b', undefined, peer)
  const listener = {
    receive: () => void events.push('frame'),
    closed: ({ reason }: { reason: string }) => void events.push(reason),
  }
  registry.accept('news', () => listener)
  const open = () => registry.open('b', 'news', listener)
  const serve = () => {
    const links = registry.serve('b', 'first', stream)
    return serveCalls(stream, systemRuntime, undefined as never, undefined, links)
  }
  return { events, stream, channel, registry, open, serve }
}

t.test('a channel closes if its responder opens a link with an odd id', async (t) => {
  const { events, stream, channel, open } = setUp()
  open()
  stream.give(encodeLinks([FRAME, { ...OPEN, id: 3 }, FRAME]))
  await channel.run()
  open()
  await turns()
  t.same(events, ['frame', 'lost', 'unreachable'])
})

t.test('a channel closes if its initiator reuses the id of an open link', async (t) => {
  const { events, stream, serve } = setUp()
  stream.give(encodeLinks([FRAME, OPEN, FRAME, OPEN, FRAME]))
  await serve()
  t.same(events, ['frame'])
})

t.test('both ends limit the links of a channel', async (t) => {
  const { events, channel, open } = setUp()
  for (let i = 0; i <= 36_864; i++) open()
  await turns()
  t.same(events, ['unreachable'])
  channel.close()
  const other = setUp()
  for (let id = 1; id < 148_000; id += 2)
    other.stream.give(encodeLinks([{ ...FRAME, topic: 'news', id }]))
  await other.serve()
  t.equal(other.events.length, 73_728)
})

t.test('accepted links end when their process is replaced', async (t) => {
  const { events, stream, registry, serve } = setUp()
  void serve()
  stream.give(encodeLinks([OPEN]))
  for (const instance of ['other', 'first']) {
    registry.drop('instance', instance)
    stream.give(encodeLinks([FRAME]))
    await turns()
  }
  t.same(events, ['frame', 'lost'])
})

t.test(
  "a link uses the peer's channel only if that channel belongs to the known process",
  async (t) => {
    const cases = [
      ['first', false, 1],
      ['first', true, 0],
      ['other', false, 0],
      [undefined, false, 0],
    ] as const
    for (const [instance, isClear, expected] of cases) {
      const { registry, open } = setUp()
      const served = registry.serve('b', instance, Object.assign(new HandStream(), { isClear }))
      open()
      t.equal(served.multiplexer.links.size, expected)
      registry.stop()
    }
  },
)

t.test('a replaced channel stays open while its peer pings for a link', async (t) => {
  const { stream, channel } = setUp()
  void channel.run()
  for (const parts of [[{ ...OPEN, id: 2 }], []]) stream.give(encodeLinks(parts))
  await turns()
  channel.retire()
  t.same([stream.sent, stream.closed], [[encodeLinks([])], false])
  channel.close()
})

t.test('a replaced channel stays open for as long as a link awaits frames', async (t) => {
  const { stream, channel, open } = setUp()
  const link = open()
  link.isAwaiting = true
  channel.retire()
  t.notOk(stream.closed)
  link.isAwaiting = false
  channel.retire()
  t.ok(stream.closed)
})
