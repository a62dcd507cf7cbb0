import t from 'tap'
import { Entity, entities, memoryStore } from '../../../../lib/entities/index.js'
import { simulate } from '../../../../sim/index.js'
import { coverageOf } from '../../../../sim/runs/fault-coverage.js'
import { entityCallWatcher } from '../../../../sim/simulate/faults/entity-call-watcher.js'
import { describeFault } from '../../../../sim/simulate/faults/fault-descriptions.js'
import { textOf } from '../../../../sim/simulate/faults/write-kinds.js'
import { entryOf } from '../../exec/programs.js'

class Note extends Entity {
  state = {}

  visit() {}

  load() {}

  save() {}
}

/** One node calls `visit` every 100 ms, and `load` and then `save` every 700 ms. */
async function callEntities(node) {
  const options = { store: memoryStore(), ring: { slots: 1 } }
  const note = entities(await node.join(), 'notes', Note, options).get('a')
  setInterval(() => note.visit().catch(() => {}), 100)
  await node.sleep(30)
  const edit = () => note.load().then(() => note.save())
  setInterval(() => edit().catch(() => {}), 700)
}

/** Each node reads and writes a key every 100 ms. */
function useStore({ store }) {
  const update = () => store.get('key').then(() => store.set('key', 1))
  setInterval(() => update().catch(() => {}), 100)
}

/** Returns the faults that have begun. */
function begunOf(program, faults, nodes = 1) {
  return simulate({ nodes, program, faults, durationMs: 30_000 }, async (world) => {
    const begun = []
    world.observe({ fault: (_name, _nodes, _begins, fault) => fault && begun.push(fault) })
    await world.healed()
    return begun
  })
}

const aimed = (turn, atMs, fault) => ({
  atMs,
  trigger: { on: 'work', turn, withinMs: 2_000 },
  ...fault,
})

/** Returns the method or verb at which each of the consecutive faults has begun. */
async function targetsOf(program, kind, turns) {
  const faults = turns.map((turn, i) => aimed(turn, 5_000 + 3_000 * i, { kind, forMs: 10 }))
  return (await begunOf(program, faults)).map(({ trigger }) => trigger.text).join(' ')
}

t.test('a rare method gets as many faults as a frequent one', async (t) => {
  t.equal(
    await targetsOf(callEntities, 'isolate', [0, 1, 2, 3, 4, 5]),
    'notes.load notes.save notes.visit notes.load notes.save notes.visit',
  )
})

t.test('most pauses begin between a call and the call that follows it', async (t) => {
  t.equal(
    await targetsOf(callEntities, 'stall', [1, 2, 3, 4, 5]),
    'notes.load notes.load notes.load notes.load notes.visit',
  )
})

t.test('a pause or a delay holds back a write, and spares its read', async (t) => {
  for (const kind of ['stall', 'late'])
    t.equal(await targetsOf(useStore, kind, [0, 1, 2]), 'write write write')
})

t.test('six writes pass between two faults of messages', async (t) => {
  const faults = [0, 1].map((turn) => aimed(turn, 1_000, { kind: 'late', forMs: 10 }))
  const [first, second] = await begunOf(useStore, faults)
  t.equal(Math.round((second.atMs - first.atMs) / 100), 7)
})

t.test('a service that only reads is paused, but none of its messages is delayed', async (t) => {
  const read = ({ store }) => setInterval(() => store.get('key'), 100)
  t.equal(await targetsOf(read, 'stall', [0]), 'read')
  t.equal(await targetsOf(read, 'late', [0]), '')
})

t.test('a write that occurred only at the start stops taking turns', async (t) => {
  function program(node) {
    void node.store.entities.open({ type: 'once' }).load('key')
    useStore(node)
  }
  const faults = [0, 1].map((turn) => aimed(turn, 20_000 + 3_000 * turn, { kind: 'late' }))
  t.equal((await begunOf(program, faults)).length, 2)
})

t.test('no aimed kill ends the process that an aimed partition has isolated', async (t) => {
  const faults = [
    aimed(0, 1_000, { kind: 'isolate', forMs: 20_000 }),
    ...[1_000, 5_000, 9_000].map((atMs) => aimed(0, atMs, { kind: 'kill', with: { down: 100 } })),
  ]
  const [isolated, ...killed] = (await begunOf(useStore, faults, 2)).map(({ nodes }) => nodes[0])
  t.same(killed, Array(3).fill(1 - isolated))
})

t.test('the verb of a message ignores its keys and its framing', async (t) => {
  for (const [message, verb] of [
    ['PUT /carts/7 HTTP/1.1', 'PUT /carts'],
    ['*3\r\n$3\r\nSET\r\n$4\r\ncart', 'SET'],
    ['P\0\0\0\x20\0insert into carts', 'insert'],
    ['Q\0\0\0NSELECT 1', 'SELECT'],
    ['POST /api/v1/refunds/7 HTTP/1.1', 'POST /api/v1/refunds'],
    ['POST /api HTTP/1.1', 'POST /api'],
    ['\x01\x02', ''],
    ['\x17\x03\x03\0\x20k\xe9abc', ''],
    ['\0'.repeat(16) + '\x9f\xe2abc\xb1\x07\xcc\x85\x10\xf0'.repeat(3), ''],
    // MongoDB's header, and a key in UTF-8.
    ['\xc8\0\0\0\x91\0\0\0\0\0\0\0\xdd\x07\0\0\0\0\0\0\0\xb3\0\0\0\x02update\0', 'update'],
    ['*3\r\n$3\r\nSET\r\n$5\r\ncaf\xc3\xa9', 'SET'],
  ])
    t.equal(textOf({ to: 'store', content: Buffer.from(message, 'latin1') }), verb)
})

t.test(
  'a sweep does not require the aimed faults, for which a service may have no work',
  async (t) => {
    const faults = [
      aimed(0, 0, { kind: 'late' }),
      { kind: 'kill', atMs: 0, trigger: { on: 'any' } },
    ]
    t.same(coverageOf({ plan: { faults } }, []), { faults: { kill: 0 } })
  },
)

t.test('the faults of messages are also aimed at the messages between nodes', async (t) => {
  const files = {
    'main.cjs': `require('http').createServer((_, response) => response.end()).listen(80)
      setInterval(() => fetch('http://node-1/orders', { method: 'POST' }).catch(() => {}), 100)`,
  }
  const entry = entryOf(t, files)
  const faults = [aimed(0, 1_000, { kind: 'late', forMs: 50 })]
  t.match(await begunOf((node) => node.exec(entry), faults, 2), [
    { kind: 'late', trigger: { on: 'peer' } },
  ])
})

t.test('a fault that is aimed at an entity call is described with its method', async (t) => {
  const describe = (text) =>
    describeFault({ kind: 'kill', nodes: [0], trigger: { on: 'entity', text } }, { nodes: 2 })
  t.match(describe('save'), /, just after its call of save$/)
  t.match(describe(), /, just after its call of an entity$/)
})

t.test('a split message is described in its direction', async (t) => {
  const describe = (way) =>
    describeFault({ kind: 'fragment', nodes: [0], peer: 1, with: { way } }, { nodes: 3 })
  t.match(describe('in'), 'from node 1 to node 0')
  t.match(describe('out'), 'from node 0 to node 1')
})

t.test('no fault is aimed at the calls of the types that gyre opens for itself', async (t) => {
  const noted = []
  const watch = entityCallWatcher(
    { noteWrite: ({ content }) => noted.push(content) },
    { noteCall() {} },
  )
  t.same([await watch('gyre:rules.read', 1), await watch('notes.save', 2)], [1, 2])
  t.same(noted, ['notes.save'])
})
