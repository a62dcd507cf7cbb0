import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { MAX_TUNNELS, openTunnel } from '../../../lib/adapters/http/tunnels.js'
import { DROP, PASS, REJECT } from '../../../sim/index.js'
import { rounds } from '../../support/rounds.js'
import { FROM, OWNER, barInbound, cutLink, withService, write } from './tunnelled-service.js'

const MIB = 2 ** 20
const BLOCKED = { hasBlockedPorts: true }
const FAULTS = {
  'a link is cut': cutLink,
  'new connections are rejected': barInbound(REJECT),
  'new connections are dropped': barInbound(DROP),
}

const portFaults = (faults) => faults.filter(({ message }) => /peer port/.test(message))
const dropTcp = (world) =>
  world.rule({
    judge: ({ source, target, stream }) =>
      stream && [source, target].includes(OWNER) ? DROP : PASS,
  })

for (const [name, start] of Object.entries(FAULTS)) {
  t.test(`requests use a tunnel while ${name}, and then return to the port`, (t) =>
    withService(async ({ world, members, seen, ask, connect }) => {
      const { cluster } = members[FROM]
      const { client } = await ask()
      const repair = start(world)
      await world.sleep(8_000)
      t.same(await ask(), { status: 200, text: '0', isDirect: false, client })
      t.match(await ask({ method: 'POST', body: Buffer.alloc(MIB) }), { text: String(MIB) })

      const socket = await connect()
      socket.write('a')
      const events = await ask({ headers: { accept: 'text/event-stream', 'x-work': 70_000 } })
      t.match(events.text, /data: 2/, 'an idle event stream stays open')
      t.equal(await text(socket.end('b')), 'abbye', 'an idle upgraded connection closes each side')

      const before = seen.handled
      const post = () => ask({ method: 'POST', body: 'x', headers: { 'x-work': 500 } })
      const posts = await Promise.all(Array.from({ length: 50 }, post))
      t.same([posts.filter(({ text }) => text === '1').length, seen.handled - before], [50, 50])

      const message = /the peer port of node-0 at \S+:7947 is unreachable.*open that port/
      const problems = cluster.status().troubles.filter(({ members }) => members[0] === 'node-0')
      t.match(problems, [{ code: 'NO_STREAMS', alert: 'GyreDetour', urgent: false, message }])
      t.equal(problems.length, 1, 'a member has one problem of each code')
      t.equal(portFaults(seen.faults).length, 1, 'the detour is reported once')
      repair()
      await world.sleep(5_000)
      t.same(portFaults(cluster.status().troubles), [], 'the problem ends without a request')
      t.ok((await ask()).isDirect)
    }),
  )
}

t.test('a simulated response through a tunnel has a virtual date, so that a run repeats', (t) =>
  withService(async ({ seen, ask }) => {
    t.match(await ask(), { isDirect: false })
    t.ok(Math.abs(Date.parse(seen.date) - Date.now()) < 2_000, `the date is ${seen.date}`)
  }, BLOCKED),
)

t.test("a simulated service with tls: 'keys' uses its peer port, as a real service does", (t) =>
  withService(async ({ ask }) => t.match(await ask(), { status: 200, isDirect: true }), {
    tls: 'keys',
  }),
)

t.test('two lost SYNs do not select a tunnel', (t) =>
  withService(async ({ world, seen, ask }) => {
    await ask()
    await world.sleep(8_000)
    void world.sleep(2_000).then(barInbound(DROP)(world))
    t.match(await ask(), { status: 200, isDirect: true })
    t.same(seen.faults, [])
  }),
)

t.test('a port that is closed only for a moment is not reported', (t) =>
  withService(async ({ world, seen, ask }) => {
    await ask()
    await world.sleep(8_000)
    void world.sleep(500).then(barInbound(REJECT)(world))
    t.match(await ask(), { status: 200, isDirect: false })
    await world.sleep(5_000)
    t.ok((await ask()).isDirect)
    t.same(portFaults(seen.faults), [])
  }),
)

t.test('a stalled reader stops its own sender, and no other tunnel', (t) =>
  withService(async ({ world, seen, open, ask }) => {
    const download = ask({ headers: { 'x-bytes': 6 * MIB }, pauseMs: 20_000 })
    const upload = open({ method: 'POST', headers: { 'x-work': 20_000 } })
    let uploaded = 0
    void write(upload, 6 * MIB, (more) => void (uploaded += more))
    const uploadResult = once(upload, 'response').then(([response]) => text(response))
    await world.sleep(15_000)
    t.ok(seen.written < 3 * MIB, `the owner has written ${seen.written} bytes`)
    t.ok(uploaded < 3 * MIB, `the client has written ${uploaded} bytes`)
    t.match(await ask({ method: 'POST', body: Buffer.alloc(MIB) }), { text: String(MIB) })
    t.same([(await download).text.length, Number(await uploadResult)], [6 * MIB, 6 * MIB])
  }, BLOCKED),
)

t.test('an outage fails a tunnelled POST without repeating it, and closes a WebSocket', (t) =>
  withService(async ({ world, seen, ask, connect }) => {
    const received = (await connect('websocket')).toArray()
    const post = ask({ method: 'POST', body: 'x', headers: { 'x-work': 20_000 } })
    const headers = { accept: 'text/event-stream', 'x-unframed': 1, 'x-work': 20_000 }
    const unframed = t.rejects(
      ask({ headers }),
      'a response without framing does not look complete',
    )
    await world.sleep(1_000)
    await world.sleep(7_000).then(dropTcp(world))
    await unframed
    t.same([(await post).status, seen.handled], [502, 2])
    t.equal(Buffer.concat(await received).readUInt16BE(2), 1012)
  }, BLOCKED),
)

t.test('a tunnelled POST is not repeated if its acknowledgement is lost with the owner', (t) =>
  withService(async ({ world, seen, ask }) => {
    seen.onHandled = () => world.partition([[OWNER], [1, 2]])
    t.same([(await ask({ method: 'POST', body: 'x' })).status, seen.handled], [502, 1])
  }, BLOCKED),
)

t.test('a client that disconnects closes the tunnel at the owner', (t) =>
  withService(async ({ world, seen, open }) => {
    const sent = open({ headers: { 'x-bytes': 64 * MIB } }).end()
    await once(sent, 'response')
    await world.sleep(1_000)
    sent.destroy()
    await world.sleep(1_000)
    t.same(
      [...seen.sockets].map(({ destroyed }) => destroyed),
      [true],
    )
  }, BLOCKED),
)

t.test('gracefulStop waits for a tunnelled POST stream, but only until its deadline', async (t) => {
  for (const [method, workMs, expected, minMs, maxMs] of [
    ['POST', 4_500, /data: 2/, 4_000, 5_000],
    ['POST', 60_000, /aborted/, 5_000, 7_000],
    ['GET', 60_000, /aborted/, 0, 2_000],
  ]) {
    await withService(async ({ world, members, ask }) => {
      const headers = { accept: 'text/event-stream', 'x-work': workMs }
      const result = ask({ method, headers }).then(({ text }) => text, String)
      await world.sleep(200)
      const startedAt = world.now
      await world.node(FROM).run(members[FROM].stop)
      const tookMs = world.now - startedAt
      t.match(await result, expected)
      t.ok(
        tookMs >= minMs && tookMs < maxMs,
        `a ${method} of ${workMs} ms delays it by ${tookMs} ms`,
      )
    }, BLOCKED)
  }
})

t.test('tunnels close with their ring', (t) =>
  withService(async ({ world, members, seen, ask }) => {
    const post = ask({ method: 'POST', body: 'x', headers: { 'x-work': 60_000 } })
    await world.sleep(1_000)
    await world.node(OWNER).run(() => members[OWNER].ring.leave())
    const open = () =>
      world.node(FROM).run(() => openTunnel(members[FROM].ring, 'node-0', MAX_TUNNELS.fallback))
    await t.rejects(open(), { cause: 'closed' })
    await world.sleep(1_000)
    t.same(
      [...seen.sockets].map(({ destroyed }) => destroyed),
      [true],
    )
    t.equal((await post).status, 502)
    await t.rejects(open(), { cause: 'refused' })
    await world.node(FROM).run(() => members[FROM].ring.leave())
    await world.sleep(5_000)
    t.same(members[FROM].cluster.faults, [])
  }, BLOCKED),
)

t.test('the tunnels to one member are limited, so that other links have room', (t) =>
  withService(({ world, members }) =>
    world.node(FROM).run(async () => {
      const open = () => openTunnel(members[FROM].ring, 'node-0', MAX_TUNNELS.fallback)
      const [first] = await Promise.all(Array.from({ length: 1_024 }, open))
      await t.rejects(open(), { message: /1024 tunnels/ })
      await once(first.destroy(), 'close')
      await t.resolves(open())
    }),
  ),
)

t.test('a malformed frame is counted, and closes its tunnel', (t) =>
  withService(async ({ world, members }) => {
    const tooMuch = Buffer.alloc(128 * 1_024 + 2)
    const cases = [
      [Buffer.of()],
      [Buffer.of(9)],
      [Buffer.of(2, 0)],
      [tooMuch],
      [Buffer.of(1), Buffer.of(0, 1)],
    ]
    for (const frames of cases) {
      const { reason } = await new Promise((closed) =>
        world.node(FROM).run(() => {
          const { peers } = members[FROM].ring
          const link = peers.openLink('node-0', 'http-tunnel', { receive() {}, closed })
          for (const frame of frames) link.send(frame)
        }),
      )
      t.equal(reason, 'closed')
    }
    t.equal(members[OWNER].cluster.stats.messagesMalformed, cases.length)
  }),
)

t.test(
  'a rolling restart with gracefulStop fails no request while every port is blocked',
  async (t) => {
    for (let seed = 1; seed <= rounds(30, 1); seed++) {
      await withService(
        async ({ world, members, seen, ask }) => {
          const requests = []
          let entries = [0, 1, 2]
          const traffic = (async () => {
            for (let at = 0; entries.length > 0; at++) {
              const [entry, method] = [entries[at % entries.length], at % 5 < 3 ? 'POST' : 'GET']
              requests.push(ask({ entry, method, path: `k${at}`, headers: { 'x-work': 200 } }))
              await world.sleep(70)
            }
          })()
          for (const index of [0, 1, 2]) {
            await world.sleep(2_000)
            entries = entries.filter((one) => one !== index)
            await world.sleep(50)
            await world.node(index).run(members[index].stop)
            world.crash(index)
            world.start(index)
            await world.sleep(2_000)
            entries.push(index)
          }
          entries.length = 0
          await traffic
          const results = await Promise.all(requests)
          t.same(
            results.filter(({ status }) => status !== 200),
            [],
          )
          t.equal(seen.handled, results.length, 'each request is handled once')
          t.ok(results.filter(({ isDirect }) => !isDirect).length > results.length / 3)
        },
        { ...BLOCKED, seed },
      )
    }
  },
)
