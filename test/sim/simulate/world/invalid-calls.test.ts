import { createServer } from 'node:http'
import t from 'tap'
import { simulate } from '../../../../sim/index.js'

t.test('a partition must name every node, and two cuts build a bridge', (t) =>
  simulate({ nodes: 5 }, async (world) => {
    const [first] = await world.joinAll()
    t.throws(() => world.partition([[0], [1, 2]]), /omits nodes 3–4, .*world\.cut/)
    world.cut([0], [1, 2])
    world.cut([1, 2], [0])
    await world.sleep(30_000)
    t.equal(first.members.length, 5)
    world.partition([[0], [1, 2, 3, 4]])
    await world.until(() => first.members.length === 1, 60_000)
  }),
)

t.test('an invalid duration throws immediately', (t) =>
  simulate({ nodes: 1 }, async (world) => {
    for (const [mistake, message] of [
      [() => world.sleep('30s'), /^sleep: expected a number of milliseconds, got '30s'$/],
      [() => world.node(0).sleep(), /^sleep: .* got undefined$/],
      [() => world.node(0).after('1s', () => {}), /^after: .* got '1s'$/],
      [() => world.stall(0), /^stall: .* got undefined$/],
      [() => world.stepClock(0, '1h'), /^stepClock: expected a number of seconds/],
    ])
      t.throws(mistake, { code: 'USAGE', message })
    await world.sleep('100')
    t.equal(world.now, 100)
  }),
)

t.test('a call that cannot work fails with an error that names the mistake', async (t) => {
  for (const [main, message] of [
    [(world) => world.kill([1]), /node index from 0 to 2, got \[ 1 \]$/],
    [(world) => world.kill('1'), /got '1'$/],
    [(world) => world.cut(0, 1), /^cut: expected two arrays/],
    [(world) => world.cut([[0]], [1]), /got \[ 0 \]$/],
    [(world) => world.pause(0, 1_000), /call world\.stall/],
    [(world) => world.until(true, 10), /^until: expected a function/],
    [(world) => world.partition([[0, 1, 2], []]), /at least two groups$/],
    [(world) => world.cut([0], []), /at least one node in "to"$/],
    [(world) => world.start(0, 'erased'), /stale, lost, got 'erased'$/],
  ]) {
    await t.rejects(simulate({ nodes: 3, limitMs: 5_000 }, main), { code: 'USAGE', message })
  }
})

t.test('a server on loopback refuses the other nodes', async (t) => {
  for (const [host, client, expected] of [
    ['127.0.0.1', 1, 'ECONNREFUSED'],
    ['127.0.0.1', 0, 200],
    ['0.0.0.0', 1, 200],
    [undefined, 1, 200],
  ]) {
    await simulate({ nodes: 2 }, async (world) => {
      await world.node(0).run(() => createServer((_, response) => response.end()).listen(80, host))
      t.ok((await fetch('http://node-0/')).ok, 'the test can play a proxy on that host')
      const result = await world
        .node(client)
        .run(() => fetch('http://node-0/'))
        .catch(({ cause }) => cause)
      t.equal(result.status ?? result.code, expected)
    })
  }
})
