import t from 'tap'
import type { EntityTable, KeyPage } from '../../../../lib/entities/index.js'
import { FrameReader, FrameWriter } from '../../../../lib/entities/stores/memory/frame.js'
import {
  decodeEnvelope,
  encodeEnvelope,
} from '../../../../lib/entities/stores/memory/message-codec.js'
import { GyreError, type Member } from '../../../../lib/index.js'
import {
  type Body,
  MAX_EVICTIONS,
  type View,
} from '../../../../lib/entities/stores/replication/index.js'
import { replicaOf } from '../../../self-tests/plants/replica-of.js'
import { errorOf } from '../../members.js'
import { endLinks, type Host, keysUpTo, type Tables, withTables } from './memory-tables.js'

const [A, B] = ['api one 0f 1', 'b 1e 2']
const BALLOT = { round: 1, proposer: A }
const VIEW: View = {
  id: 'id',
  history: { startedAt: 5, founder: A },
  number: 3,
  voters: [{ name: A, addedIn: 1 }],
  evictions: [{ name: B, removedIn: 2 }],
  slots: [{ holders: [A], learners: [B], changedIn: 3, emptiedIn: 2 }],
}
const BODIES: Body[] = [
  { type: 'prepare', ballot: BALLOT },
  { type: 'promise', ballot: BALLOT, accepted: undefined },
  { type: 'promise', ballot: BALLOT, accepted: { ballot: BALLOT, view: VIEW } },
  { type: 'accept', ballot: BALLOT, view: VIEW },
  { type: 'accepted', ballot: BALLOT },
  { type: 'rejected', ballot: BALLOT },
  { type: 'report', copied: [0] },
  { type: 'report', copied: [], stalled: [B], dropped: [0] },
  { type: 'view', view: { ...VIEW, stalls: [{ primary: A, follower: B }] } },
  { type: 'view', view: { ...VIEW, evictions: [{ name: B, removedIn: 2, byMinority: true }] } },
  { type: 'outdated' },
  { type: 'view', view: VIEW },
]
const envelopeOf = (body: Body) => ({
  from: A,
  to: B,
  message: { viewId: 'id', viewNumber: 3, body },
})
const decode = (frame: Uint8Array) => decodeEnvelope(new FrameReader(frame, 1))
const frameOf = (header: object): Uint8Array => new FrameWriter().finish(header)

/** Returns copies of a JSON value, in each of which one leaf has been replaced by a boolean. */
function corruptions(value: unknown): unknown[] {
  if (typeof value !== 'object' || value === null) return [value !== true]
  return Object.entries(value).flatMap(([name, item]) => {
    return corruptions(item).map((bad) => Object.assign(structuredClone(value), { [name]: bad }))
  })
}

type Request = (
  real: () => Promise<Uint8Array>,
  text: string,
  frame: Uint8Array,
) => Promise<Uint8Array>

/** Replaces a member's requests on one topic. Returns a function that restores them. */
function intercept({ ring: { peers } }: Host, topic: string, replacement: Request): () => void {
  const { request } = peers
  peers.request = (...args) => {
    const real = () => request.apply(peers, args)
    return args[1] === topic ? replacement(real, String(args[2]), args[2]) : real()
  }
  return () => void (peers.request = request)
}

/** Starts a third member, which owns slots but holds none until the result is called. */
async function startWithoutCopies(tables: Tables): Promise<() => void> {
  const restorers = tables.hosts.map((host) => {
    return intercept(host, 'memory.replicate', async (real, _text, frame) => {
      const body = decodeEnvelope(new FrameReader(frame, 16), replicaOf(host.table)?.view).message
        ?.body
      const holders = body?.type === 'accept' ? body.view.slots.flatMap((one) => one.holders) : []
      if (holders.join().includes('node-2')) throw new GyreError('CALL_LOST', 'injected')
      return real()
    })
  })
  const { ring } = await tables.start(2)
  await tables.world.until(() => ring.owned.length > 2, 10_000)
  await tables.world.sleep(500)
  return () => restorers.forEach((restore) => restore())
}

async function allPages(list: (cursor?: string) => Promise<KeyPage>): Promise<string[]> {
  const keys: string[] = []
  for (let page = await list(); ; page = await list(page.cursor)) {
    keys.push(...page.keys)
    if (page.cursor === undefined) return keys.sort()
  }
}

t.test('every replication message survives encoding', async (t) => {
  for (const body of BODIES) {
    t.strictSame(decode(encodeEnvelope(envelopeOf(body))), envelopeOf(body), body.type)
  }
})

t.test('a replication message with any invalid field is rejected', async (t) => {
  const accepted: string[] = []
  for (const body of BODIES) {
    const frame = Buffer.from(encodeEnvelope(envelopeOf(body)))
    const data = frame.subarray(5 + frame.readUInt32BE(1))
    const frames = corruptions(new FrameReader(frame, 1).header).map((header) => {
      return Buffer.concat([frameOf(header as object), data])
    })
    frames.push(frame.subarray(0, -1), Buffer.concat([Buffer.of(2), frame.subarray(1)]))
    for (const bad of frames) {
      if (!(await errorOf((async () => decode(bad))()))) accepted.push(String(bad))
    }
  }
  t.same(accepted, [])
  const otherRing = new FrameReader(encodeEnvelope(envelopeOf({ type: 'view', view: VIEW })), 2)
  t.throws(() => decodeEnvelope(otherRing), 'a view has one assignment for each slot')
})

t.test('a proposal is sent as changes, which apply only to the same view', async (t) => {
  const C = 'c 2d 3'
  const old = Array.from({ length: MAX_EVICTIONS }, (_, at) => ({
    name: `x ${at} 1`,
    removedIn: 2,
  }))
  const base = { ...VIEW, evictions: old, stalls: [], slots: [VIEW.slots[0], VIEW.slots[0]] }
  const view: View = {
    ...VIEW,
    id: 'next',
    number: 4,
    voters: [{ name: C, addedIn: 4 }, ...VIEW.voters],
    evictions: [...old.slice(1), { name: B, removedIn: 4, byMinority: true }],
    crowded: [C],
    slots: [VIEW.slots[0], { holders: [C, A], learners: [B], changedIn: 4, emptiedIn: 2 }],
  }
  const envelope = envelopeOf({ type: 'accept', ballot: BALLOT, view })
  const frame = encodeEnvelope({ ...envelope, base })
  const decodeIn = (own?: View, bytes = frame) => decodeEnvelope(new FrameReader(bytes, 2), own)
  t.ok(frame.length < encodeEnvelope(envelope).length / 2)
  t.strictSame(decodeIn(base), envelope)
  for (const own of [undefined, view, { ...base, id: 'fork' }])
    t.strictSame(decodeIn(own), envelopeOf({ type: 'prepare', ballot: BALLOT }))
  for (const header of corruptions(new FrameReader(frame, 2).header))
    t.throws(() => decodeIn(base, frameOf(header as object)))
})

t.test(
  'a replica that has promised receives the next view as changes, and all agree',
  async (t) => {
    await withTables({ nodes: 5, started: 4 }, async (tables, world) => {
      await tables.fill(0, 50)
      const forms = new Set<string>()
      intercept(tables.hosts[0], 'memory.replicate', async (real, text) => {
        const [, to, form] =
          /"to":"(node-[12]).*"type":"accept".*?"(changes|view)"/.exec(text) ?? []
        if (to !== undefined) forms.add(`${to} ${form}`)
        return real()
      })
      await tables.start(4)
      await tables.settled()
      world.kill(3)
      await tables.settled()
      t.strictSame(forms, new Set(['node-1 changes', 'node-2 changes']))
      const [first, ...others] = tables.running.map(({ table }) => replicaOf(table)?.view)
      t.strictSame(others, [first, first, first])
      t.same(await tables.survey(2, 50), { 1: 50 })
    })
  },
)

t.test('malformed requests are counted and change nothing', async (t) => {
  await withTables({ nodes: 2 }, async (tables, world) => {
    const [{ cluster }, { ring }] = tables.hosts
    await tables.fill(0, 20)
    const send = (topic: string, frame: Uint8Array) => {
      return world.node(1).run(() => ring.peers.request(cluster.id, topic, frame))
    }
    for (const topic of ['memory.replicate', 'memory.execute', 'memory.list']) {
      for (const frame of [Buffer.of(), Buffer.from('garbage'), frameOf({})])
        await send(topic, frame)
    }
    await send('memory.replicate', encodeEnvelope({ from: A }))
    t.equal(cluster.stats.messagesMalformed, 10)
    const stale = { ...envelopeOf({ type: 'outdated' }), from: 'node-1 0f 1' }
    const response = decodeEnvelope(
      new FrameReader(await send('memory.replicate', encodeEnvelope(stale)), 16),
    )
    t.equal(response.message, undefined, 'a message for another process is not handled')
    t.same([await tables.survey(0, 20), tables.faults], [{ 1: 20 }, []])
  })
})

t.test('a key or row that a backup could not accept is rejected immediately', async (t) => {
  await withTables({ nodes: 2 }, async (tables) => {
    const codeOf = async (call: (table: EntityTable) => Promise<unknown>) => {
      return (await errorOf(tables.on(0, call)))?.code
    }
    const write = (row: object) => {
      return codeOf((table) => table.commit('k', undefined, { etag: '1', data: '', ...row }))
    }
    t.equal(await codeOf((table) => table.load('k'.repeat(1_025))), 'BAD_KEY')
    t.equal(await codeOf((table) => table.commit('k', 'e'.repeat(129))), 'BAD_OPTION')
    t.equal(await codeOf((table) => table.keys({ cursor: 'x', limit: 1 })), 'BAD_OPTION')
    for (const row of [{ etag: 1 }, { data: 1 }, { wakeAt: NaN }]) {
      t.equal(await write(row), 'BAD_OPTION')
    }
    t.equal(await write({ data: '€'.repeat(2_500_000) }), 'MESSAGE_TOO_LARGE')
    t.equal(await write({ data: '"'.repeat(4_200_000) }), undefined, 'quotes are not escaped')
  })
})

t.test('an owner without a copy serves its keys through their primaries', async (t) => {
  await withTables({ nodes: 3, started: 2 }, async (tables) => {
    await tables.fill(0, 300)
    const allowCopies = await startWithoutCopies(tables)
    const { ring, cluster } = tables.hosts[2]
    t.match(cluster.readiness().reasons, [/is copying \d+ slots/])
    t.same(await tables.survey(2, 300), { 1: 300 })
    const keys = await tables.on(2, (table) =>
      allPages((cursor) => table.keys({ cursor, limit: 7 })),
    )
    t.same(
      keys,
      keysUpTo(300)
        .filter((key) => ring.owns(key))
        .sort(),
    )
    t.match(tables.status(tables.hosts[2]), { gauges: { records: 0 } }, 'it leads no slot yet')
    allowCopies()
    await tables.settled()
  })
})

t.test('alarms are listed by an owner that has no copy yet', async (t) => {
  await withTables({ nodes: 3, started: 2 }, async (tables) => {
    const write = (table: EntityTable, key: string, index: number) => {
      return table.commit(key, undefined, { etag: '1', data: '', wakeAt: index })
    }
    await tables.on(0, (table) =>
      Promise.all(keysUpTo(200).map((...args) => write(table, args[0], args[1]))),
    )
    await startWithoutCopies(tables)
    const host = tables.hosts[2]
    const due = (limit: number, from?: number) => {
      return tables.on(2, (table) => allPages((cursor) => table.due(99, { cursor, limit, from })))
    }
    const expected = keysUpTo(100).filter((key) => host.ring.owns(key))
    t.same([await due(3), await due(0)], [expected.sort(), expected])
    t.same(
      await due(3, 50),
      expected.filter((key) => !keysUpTo(50).includes(key)),
    )
    intercept(host, 'memory.list', async () => Buffer.of(0))
    t.same(await due(3), [], 'a primary that fails does not delay the other slots')
    t.ok(host.cluster.stats.messagesMalformed > 0)
  })
})

t.test('a listing fails instead of skipping a slot that has moved', async (t) => {
  await withTables({ nodes: 3, started: 2, backups: 0 }, async (tables) => {
    const allowCopies = await startWithoutCopies(tables)
    let isMoving = false
    const host = tables.hosts[2]
    intercept(host, 'memory.list', async (real) => {
      isMoving = true
      await tables.world.node(2).sleep(1_500)
      return real()
    })
    const listing = errorOf(tables.on(2, (table) => table.keys({ limit: 10 })))
    await tables.world.until(() => isMoving, 1_000)
    allowCopies()
    t.match(await listing, { code: 'UNOWNED', message: /a slot moved/ })
  })
})

t.test('a forwarded commit whose response is lost takes effect once', async (t) => {
  await withTables({ nodes: 2 }, async (tables) => {
    const [host] = tables.hosts
    const key = keysUpTo(50).find((one) => !host.ring.owns(one)) as string
    await tables.fill(0, 50)
    const commit = (etag: string, next: string | null) => {
      let isFirst = true
      const restore = intercept(host, 'memory.execute', async (real) => {
        const response = await real()
        if (!isFirst) return response
        isFirst = false
        throw new GyreError('CALL_LOST', 'injected')
      })
      const row = next === null ? null : { etag: next, data: '' }
      return tables.on(0, (table) => table.commit(key, etag, row)).finally(restore)
    }
    t.equal(await commit('1', '2'), true)
    t.match(await errorOf(commit('2', null)), { code: 'CALL_LOST', message: /may have succeeded/ })
  })
})

t.test('operations that no backup confirms fail after a bounded wait', async (t) => {
  await withTables({ nodes: 2 }, async (tables) => {
    const restorers = tables.hosts.flatMap((host) => [
      endLinks(host, 'lost'),
      intercept(host, 'memory.replicate', () => Promise.reject(new Error('injected'))),
    ])
    t.same(await tables.survey(0, 300), { DEADLINE: 300 })
    await tables.world.sleep(6_000)
    for (const restore of restorers) restore()
    t.same(await tables.survey(0, 300), { missing: 300 })
  })
})

t.test('closing a table fails its operations and stops its requests', async (t) => {
  await withTables({ nodes: 2 }, async (tables, world) => {
    let requests = 0
    endLinks(tables.hosts[0], 'lost', () => requests++)
    for (const topic of ['memory.replicate', 'memory.execute']) {
      intercept(tables.hosts[0], topic, () => Promise.reject(new Error(`request ${++requests}`)))
    }
    const interrupted = [tables.survey(0, 20)]
    await world.sleep(105)
    await tables.hosts[0].table.close?.()
    // This table closes before it has sent the batch for its latest operations.
    interrupted.push(tables.survey(1, 20))
    await tables.hosts[1].table.close?.()
    const before = requests
    t.same(await Promise.all(interrupted), [{ CLOSED: 20 }, { CLOSED: 20 }])
    await world.sleep(1_000)
    t.equal(requests, before)
  })
})

t.test('a response that arrives after its table has closed is ignored', async (t) => {
  await withTables({ nodes: 2 }, async (tables, world) => {
    const [host] = tables.hosts
    const open = host.ring.peers.openLink.bind(host.ring.peers)
    host.ring.peers.openLink = (id, topic, listener) => {
      const receive = (frame: Uint8Array): void => {
        void host.table.close?.()
        listener.receive(frame)
      }
      return open(id, topic, { receive, closed() {} })
    }
    const key = keysUpTo(50).find((one) => host.ring.owns(one)) as string
    t.match(await errorOf(tables.on(0, (table) => table.load(key))), { code: 'CLOSED' })
    await world.sleep(100)
    t.same(tables.faults, [])
  })
})

t.test('a member of the ring that has no table stores nothing and blocks nothing', async (t) => {
  await withTables({ nodes: 4, started: 1 }, async (tables, world) => {
    const openRing = async (index: number) => {
      const cluster = await world.join(index)
      world.node(index).run(() => cluster.ring('carts', { slots: 16 }))
      await world.sleep(1_000)
    }
    await openRing(1)
    const restore = intercept(tables.hosts[0], 'memory.replicate', (real) => {
      return real().finally(() => world.node(0).sleep(2_000))
    })
    await openRing(2)
    world.kill(2)
    await world.sleep(2_000)
    restore()
    t.match(await errorOf(tables.on(0, (table) => table.load('k'))), { message: /but found 1/ })
    await tables.start(3)
    await world.sleep(1_000)
    t.same(await tables.survey(0, 20), { missing: 20 })
  })
})

t.test('a member that is announced as hanging is replaced, although it is alive', async (t) => {
  await withTables({ nodes: 3 }, async (tables, world) => {
    await tables.fill(0, 50)
    const ignoreBatches = () => {
      return tables.hosts[2].ring.peers.acceptLinks('memory.batches', () => ({
        receive() {},
        closed() {},
      }))
    }
    // Removing an acceptor closes the links that are already open.
    ignoreBatches()()
    ignoreBatches()
    tables.hosts[2].ring.peers.handle('memory.replicate', () => new Promise(() => {}))
    for (const { cluster } of tables.hosts.slice(0, 2)) {
      const lookUp = cluster.member.bind(cluster)
      cluster.member = (id) => {
        const member = lookUp(id) as Member
        const hanging = id === 'node-2'
        return { ...member, rings: [{ ...member.rings[0], hanging }] }
      }
    }
    await world.sleep(6_000)
    t.same(await tables.survey(0, 50), { 1: 50 })
  })
})

t.test('a view change continues without a live member that does not respond', async (t) => {
  await withTables({ nodes: 5 }, async (tables, world) => {
    const key = keysUpTo(200).find((one) => {
      return (
        `${tables.hosts[0].ring.preferenceList(one, 2).map(({ id }) => id)}` === 'node-0,node-4'
      )
    })
    intercept(tables.hosts[0], 'memory.replicate', async (real, frame) => {
      if (/"to":"node-3.*"ballot"/.test(frame)) throw new GyreError('DEADLINE', 'injected')
      return real()
    })
    world.kill(4)
    t.equal(await tables.on(0, (table) => table.load(key as string)), undefined)
  })
})

t.test('a view change succeeds even if every response is slow', async (t) => {
  await withTables({ nodes: 3 }, async (tables, world) => {
    intercept(tables.hosts[0], 'memory.replicate', async (real, frame) => {
      if (frame.includes('"ballot"')) await world.node(0).sleep(1_200)
      return real()
    })
    world.kill(2)
    await world.sleep(10_000)
    t.same(await tables.survey(0, 50), { missing: 50 })
  })
})

t.test('a change of the number of slots is reported instead of misplacing rows', async (t) => {
  await withTables({ nodes: 2 }, async (tables) => {
    const [{ ring }] = tables.hosts
    Object.defineProperty(ring, 'slots', { value: 8 })
    await tables.hosts[1].cluster.leave()
    t.match(await errorOf(tables.on(0, (table) => table.load('k'))), { code: 'RING_MISMATCH' })
  })
})
