import { createServer } from 'node:http'
import net from 'node:net'
import t from 'tap'
import { simulate } from '../../../sim/index.js'
import { EMPTY_PLAN } from '../../../sim/plans/plan.js'
import { bridge } from '../../../sim/network/partitions.js'
import { logTable } from '../../../sim/report/log-table.js'
import { activityListeners } from '../../../sim/simulate/context/activity-listener.js'
import { bridgeCuts } from '../../../sim/simulate/faults/bridge-cuts.js'
import { describeFault } from '../../../sim/simulate/faults/fault-descriptions.js'
import { cellsOf } from '../../../sim/simulate/run-log.js'
import { entryOf } from '../exec/programs.js'

const PLAN = { ...EMPTY_PLAN, nodes: 3, module: 'a.sim.js' }
const linesOf = ({ entries }) => entries.map((entry) => cellsOf(entry).join(' | '))

function logOf(options, main) {
  return simulate({ nodes: 3, ...options }, async (world) => {
    await main(world)
    return activityListeners.get(world).logOf({ ...PLAN, ...options })
  })
}

t.test('the log shows what each fault does to a process, in order', async (t) => {
  const file = entryOf(t, {
    'main.cjs': `setInterval(() => {}, 9_000)
      process.on('SIGTERM', () => setTimeout(() => (console.log('flushed'), process.exit()), 3_000))`,
  })
  const times = { restart: 1, leave: 2, kill: 5, crash: 6, majorities: 7, deploy: 10 }
  const faults = Object.entries(times).map(([kind, at]) => ({ kind, atMs: 1_000 * at, nodes: [1] }))
  const program = (node) => node.exec(file)
  const log = await logOf({ faults, program, allow: ['missed-faults'] }, async (world) => {
    await world.sleep(15_000)
    world.kill(0)
    world.start(0, 'stale')
    world.start(2)
    world.stepClock(2, -30)
  })
  t.same(linesOf(log), [
    '0.000 s | process | node 0 starts',
    '0.000 s | process | node 1 starts',
    '0.000 s | process | node 2 starts',
    '1.000 s | fault | node 1 restarts with an erased disk',
    '1.000 s | process | node 1 dies in a host crash',
    '1.000 s | process | node 1 starts with an erased disk',
    '2.000 s | fault | node 1 starts a shutdown, 2 s before a host crash',
    '2.000 s | process | node 1 receives SIGTERM',
    '4.000 s | process | node 1 dies in a host crash',
    '5.000 s | fault | no effect: node 1 is killed',
    '6.000 s | fault | node 1 suffers a host crash',
    '6.000 s | process | the host of node 1 crashes',
    '7.000 s | fault | no effect: each node can reach only the majority formed by its nearest neighbours',
    '9.000 s | process | node 1 starts',
    '10.000 s | fault | a rolling update of node 1 starts',
    '10.000 s | process | node 1 receives SIGTERM',
    '13.000 s | node 1 | flushed',
    '13.000 s | process | node 1 exits with code 0',
    '14.000 s | process | node 1 starts',
    '15.000 s | fault | node 0 is killed',
    '15.000 s | process | node 0 is terminated',
    '15.000 s | fault | node 0 is started with the disk rolled back to the previous start',
    '15.000 s | process | node 0 starts with the disk rolled back to the previous start',
    '15.000 s | fault | node 2 restarts',
    '15.000 s | process | node 2 is terminated',
    '15.000 s | process | node 2 starts',
    '15.000 s | fault | node 2 has its wall clock set back by 30 s',
  ])
})

t.test('an uncaught error before any fault fails the run', async (t) => {
  const main = async (world) => world.processAt(1).exitWith(new Error('no database'))
  await t.rejects(
    simulate({ nodes: 2 }, main),
    /node-1 exited with the uncaught error "no database" at 0 ms, before any fault/,
  )
})

t.test("the log shows the test's own requests and their outcomes, without bodies", async (t) => {
  const network = { latency: { kind: 'constant', ms: 0 } }
  const log = await logOf({ network }, async (world) => {
    createServer((_, response) => response.writeHead(503).end('secret')).listen(80, 'api.test')
    world.node(1).serve(async ({ url }) => {
      if (url.endsWith('old')) return Response.redirect('http://node-1/new')
      await world.sleep(url.endsWith('slow') ? 9_000 : 5)
      return new Response('secret')
    })
    await world.node(0).run(() => fetch('http://node-1/internal'))
    await fetch('http://10.0.0.1/a', { method: 'PUT', body: 'secret', headers: { a: 'secret' } })
    await world.node(2).fetch('http://node-1/old')
    await fetch('http://api.test/')
    for (const [url, signal] of [
      ['http://node-1/slow', AbortSignal.timeout(100)],
      [`http://node-2/${'x'.repeat(9_000)}`],
      ['http://node-1/', AbortSignal.abort(null)],
      ['http://node-1/', AbortSignal.abort({ name: '<script>' })],
    ])
      await fetch(url, { signal }).catch(() => {})
    void fetch('http://node-1/slow')
  })
  t.match(linesOf(log), [
    '0.005 s | test → node 1 | PUT http://10.0.0.1/a → 200 after 6 ms',
    'GET http://node-1/old from node 2 → 200 from http://node-1/new after 5 ms',
    '| test | GET http://api.test/ → 503',
    '/slow → TimeoutError after 100 ms',
    /test → node 2 .*\/x{186}… → ECONNREFUSED/,
    '→ aborted',
    '→ <script>',
    '/slow → no response',
  ])
  const html = logTable(log)
  t.notMatch(html, /secret|<script>/)
  t.equal(html.match(/ bad"/g).length, 6)
})

t.test('the log retains the first and the last requests of a busy test', async (t) => {
  const log = await logOf({}, (world) => {
    for (let i = 0; i < 16_000; i++)
      activityListeners.get(world).requested({ method: 'GET', url: `/${i}` }, 3, 0)
  })
  const urls = [0, 4_999, 5_000, -1].map((at) => log.entries.at(at).text.split(' ')[1])
  t.same(urls, ['/0', '/4999', '/11000', '/15999'])
  t.match(logTable({ ...log, entries: [] }), 'Requests omitted from the middle of the run: 6000')
})

t.test('a description names the size, the real targets and the trigger of a fault', async (t) => {
  for (const [fault, text] of [
    [{ kind: 'bridge', nodes: [0, 2] }, /^node 1 is cut off from all others$/],
    [{ kind: 'bridge', nodes: [1] }, /^node 0 and node 2 cannot .* except through node 1$/],
    [{ kind: 'bridge', nodes: [0, 1, 2] }, /node 0 from nodes 1–2, and node 1 from node 2$/],
    [{ kind: 'bridge' }, /separates no nodes/],
    [{ kind: 'partition', groups: [[0], [1]] }, /except through node 2$/],
    [{ kind: 'step', nodes: [0], with: { back: 2_000 } }, /forward by 60 s for 2 s$/],
    [{ kind: 'store', with: { how: 'slow' } }, /slowed by 500 ms for all nodes$/],
    [{ kind: 'delay', with: { shape: 'uniform' } }, /by 50 ms \(uniform\)$/],
    [
      { kind: 'kill', nodes: [0], trigger: { on: 'file' } },
      /killed, just before a file operation$/,
    ],
    [
      { kind: 'stall', nodes: [0], trigger: { on: 'peer' } },
      /just before a write to another node$/,
    ],
    [
      { kind: 'kill', nodes: [0], trigger: { on: 'store', text: 'COMMIT' } },
      /of "COMMIT" to the store$/,
    ],
  ])
    t.match(describeFault(fault, PLAN), text)
})

t.test('the description of any set of bridges lists exactly the links that are cut', async (t) => {
  const linksOf = (some, others) => some.flatMap((a) => others.map((b) => [a, b].toSorted()))
  for (let total = 1; total <= 7; total++) {
    const all = [...Array(total).keys()]
    const sets = Array.from({ length: 2 ** total }, (_, bits) => all.filter((i) => (bits >> i) & 1))
    const wrong = sets.filter((bridges) => {
      const rules = bridges.map((over) => bridge(all, over))
      const cut = all
        .flatMap((a) => linksOf([a], all.slice(a)))
        .filter(([a, b]) => rules.some((rule) => rule.cuts(a, b)))
      const listed = bridgeCuts(bridges, total).flatMap(([some, others]) => linksOf(some, others))
      return String(listed.toSorted()) !== String(cut)
    })
    t.same(wrong, [], `${total} nodes`)
  }
})

t.test('the log of a fault on a connection names both nodes', async (t) => {
  const trigger = { on: 'peer' }
  for (const [fault, text] of [
    [{ kind: 'unanswered' }, 'a connection between node 0 and node 2 loses its responses'],
    [{ kind: 'late' }, 'a message from node 0 to node 2 is held back'],
    [{ kind: 'fragment', with: { way: 'in' } }, 'a message from node 0 to node 2 is split'],
    [{ kind: 'refuse' }, 'connections to node 0, just after a write to node 2'],
  ]) {
    const faults = [{ ...fault, atMs: 0, trigger }]
    const error = await simulate({ nodes: 3, faults }, async (world) => {
      await world.sleep(10)
      world.node(2).run(() => net.createServer((socket) => socket.on('error', String)).listen(80))
      world.node(0).run(() => net.connect(80, 'node-2').on('error', String).write('hello'))
      await world.sleep(100)
      throw new Error('failed')
    }).catch(Object)
    t.match(error.stack, text)
  }
})
