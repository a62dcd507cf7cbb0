import { createServer as createHttpServer } from 'node:http'
import { connect, createServer } from 'node:net'
import { text as readText } from 'node:stream/consumers'
import t from 'tap'
import { simulate } from '../../../../sim/index.js'
import { running } from '../../exec/programs.js'

const fragment = (given, trigger = { on: 'any' }, rest = {}) => ({
  kind: 'fragment',
  atMs: 0,
  forMs: 2_000,
  trigger,
  with: given,
  ...rest,
})

/**
 * A client sends `request` in two writes, and a server responds with `RESPONSE`. Resolves with the
 * events of both ends, each with its time in whole seconds.
 */
function exchange(faults, { client = 1, server = 'test' } = {}) {
  return simulate({ nodes: 2, faults }, async (world) => {
    const events = { client: [], server: [] }
    function watch(socket, name) {
      const note = (text) => events[name].push(`${text}@${Math.floor(world.now / 1_000)}`)
      socket.on('data', note).on('end', () => note('end'))
      return socket.on('error', ({ code }) => note(code))
    }
    const on = (node, run) => (node === 'test' ? run() : world.node(node).run(run))
    const host = server === 'test' ? 'db.test' : `node-${server}`
    await world.sleep(1)
    await on(server, () => {
      createServer((socket) => {
        watch(socket, 'server').on('data', (data) => data.includes('!') && socket.write('RESPONSE'))
      }).listen(5432, host)
    })
    await on(client, () => {
      const socket = watch(connect(5432, host), 'client')
      socket.on('connect', () => socket.write('request') && socket.write('!'))
    })
    await world.sleep(10_000)
    return `${events.server.join(' ')} | ${events.client.join(' ')}`
  })
}

t.test('a write is split at any byte, and each piece has at least one', async (t) => {
  for (let bytes = 1; bytes <= 8; bytes++) {
    const at = Math.min(bytes, 6)
    t.equal(
      await exchange([fragment({ bytes })]),
      `${'request'.slice(0, at)}@0 ${'request!'.slice(at)}@2 | RESPONSE@2`,
    )
  }
  t.match(await exchange([fragment({})]), /^req@0 /)
  t.match(await exchange([fragment({ share: 0 })]), /^r@0 /)
  t.equal(
    await exchange([fragment({}, { on: 'any', text: '!', withinMs: 5_000 })]),
    'request!@0 | RESPONSE@0',
  )
})

t.test('several faults can split one write, and their delays do not add up', async (t) => {
  const faults = [5, 2, 2].map((bytes) =>
    fragment({ bytes }, { on: 'any' }, { forMs: 1_000 * bytes }),
  )
  t.equal(await exchange(faults), 're@0 que@2 st!@5 | RESPONSE@5')
})

t.test('a node can send or receive the split message, whoever is at the other end', async (t) => {
  const [request, response] = ['req@0 uest!@2 | RESPONSE@2', 'request!@0 | RESP@0 ONSE@2']
  const onNode0 = { client: 'test', server: 0 }
  t.equal(await exchange([fragment({ way: 'in' }, { on: 'store' })]), response)
  t.equal(await exchange([fragment({ way: 'in' }, { on: 'client' })], onNode0), request)
  t.equal(await exchange([fragment({}, { on: 'client' })], onNode0), response)
  for (const [node, expected] of [request, response].entries()) {
    const fault = fragment({ way: 'in' }, { on: 'peer' }, { nodes: [node] })
    t.equal(await exchange([fault], { server: 0 }), expected)
  }
})

t.test('a connection can end after the first piece', async (t) => {
  t.equal(await exchange([fragment({ end: 'reset' })]), 'req@0 ECONNRESET@2 | ECONNRESET@2')
  t.equal(await exchange([fragment({ end: 'close' })]), 'req@0 end@2 | ECONNRESET@2')
  t.equal(
    await exchange([fragment({ end: 'close', way: 'in' })]),
    'request!@0 ECONNRESET@2 | RESP@0 end@2',
  )
})

t.test('a large write is split inside one of its segments, and stays intact', async (t) => {
  const sent = Buffer.from(Array.from({ length: 1_500_000 }, (_, i) => i % 251))
  await simulate({ nodes: 1, faults: [fragment({ bytes: 70_000 })] }, async (world) => {
    const parts = []
    createServer((socket) => socket.on('data', (part) => parts.push(part))).listen(1, 'db.test')
    await world.node(0).run(() => void connect(1, 'db.test').end(sent))
    await world.sleep(1_000)
    t.equal(Buffer.concat(parts).length, 70_000)
    await world.sleep(2_000)
    t.ok(Buffer.concat(parts).equals(sent))
  })
})

t.test('fetch waits for a split body, and rejects a partial one', async (t) => {
  const code = `require('timers/promises').setTimeout(2_000)
    .then(() => fetch('http://db.test/', { method: 'POST', body: 'tea'.repeat(200) }))
    .then((response) => response.text())
    .then((text) => console.log(text.length), () => console.log('failed'))
    setInterval(() => {}, 9_000)`
  async function main(world) {
    createHttpServer(async (request, response) => {
      response.end(await readText(request).catch(() => ''))
    }).listen(80, 'db.test')
    await world.sleep(5_000)
    return world.node(0).output
  }
  for (const way of ['out', 'in']) {
    for (const [end, output] of Object.entries({ rest: '600', reset: 'failed', close: 'failed' })) {
      const faults = [fragment({ way, end, share: 0.9 }, { on: 'store', text: 'teatea' })]
      t.same(await running(t, { 'main.cjs': code }, main, { faults }), [output])
    }
  }
})

t.test('the log names the direction and the byte of a split', async (t) => {
  const faults = [fragment({ way: 'in', end: 'close' })]
  const run = simulate({ nodes: 1, faults }, async (world) => {
    createServer((socket) => socket.on('error', () => {}).write('greeting')).listen(1, 'db.test')
    await world.node(0).run(() => void connect(1, 'db.test').resume())
    await world.sleep(5_000)
    throw new Error('failed')
  })
  await t.rejects(run, {
    stack: /a message from the store to .* is cut off by a clean close after byte 4/,
  })
})

t.test('an undefined argument has its default', async (t) => {
  const byDefault = await exchange([fragment({})])
  t.equal(await exchange([fragment({ bytes: undefined })]), byDefault)
  t.equal(await exchange([fragment(undefined)]), byDefault)
})

t.test('invalid arguments are rejected before the run', async (t) => {
  for (const [given, message] of [
    [{ at: 1 }, /fragment: with: expected one of way, end, share, bytes, got 'at'/],
    [{ end: 'fin' }, /end: expected one of rest, reset, close/],
    [{ share: 2 }, /share: expected a fraction/],
    [{ bytes: -1 }, /bytes: expected a non-negative integer/],
  ])
    await t.rejects(exchange([fragment(given)]), message)
})
