import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import t from 'tap'
import type { Connection } from '../../../../lib/membership/conversations/index.js'
import { SyncInitiator, SyncResponder } from '../../../../lib/membership/conversations/sync.js'
import * as core from '../../../../lib/membership/core/index.js'
import { accuser, alive, claim, dead, endpointOfName, Rig } from '../rig.js'

const { ABSENT, ALIVE, FAULTY, LEFT, SUSPECT } = core

const podId = (n: number): string => `api-7d9f8b6c5d-${String(n).padStart(5, '0')}`

function learn(rig: Rig, id: string, state: core.State, incarnation = 10): void {
  const record = { ...rig.recordOf('z', core.wordOf(incarnation, state)), id: Buffer.from(id) }
  rig.deadline = rig.node.learn(rig.now, [record])
}

/** Makes members with new ids join and depart, one at a time. */
function replace(rig: Rig, from: number, to: number, state: core.State): void {
  for (let n = from; n < to; n++) {
    learn(rig, podId(n), ALIVE)
    learn(rig, podId(n), state)
    rig.changes = []
    rig.take()
  }
}

t.test('old departures leave the table, but their records cannot be replayed', async (t) => {
  const protocol = core.protocolOptions('lan', { challenge: false, tombstoneMs: 60_000 })
  const rig = new Rig({ protocol }).start('b').quiet()
  replace(rig, 0, 300, FAULTY)
  replace(rig, 300, 600, LEFT)
  t.equal(rig.node.table.size, 2 + 256 + 256)
  t.equal(rig.node.archivedCount, 88)
  t.equal(rig.standing(podId(299)), FAULTY, 'leaves do not displace recent failures')
  for (const id of [podId(0), podId(300)]) {
    learn(rig, id, ALIVE)
    t.equal(rig.standing(id), ABSENT)
    learn(rig, id, ALIVE, 11)
    t.equal(rig.standing(id), ALIVE, 'a later incarnation is accepted')
    learn(rig, id, LEFT, 11)
  }
  rig.runTo(130_000)
  t.equal(rig.node.archivedCount, 0, 'the archive expires after tombstoneMs')
})

t.test('tombstonesMax includes the archive', async (t) => {
  const rig = new Rig({ protocol: core.protocolOptions('lan', { tombstonesMax: 260 }) }).start()
  replace(rig, 0, 300, LEFT)
  t.equal(rig.node.archivedCount, 4)
})

t.test('all victims of one mass failure stay in the table', async (t) => {
  const rig = new Rig().start()
  for (const state of [ALIVE, FAULTY] as const) {
    for (let n = 0; n < 400; n++) learn(rig, podId(n), state)
  }
  t.equal(rig.node.table.size, 401)
})

t.test('an archived member that is still running refutes its tombstone in a sync', async (t) => {
  for (const direction of ['opens', 'answers']) {
    const rig = new Rig().start('b')
    const other = new Rig({ id: 'b', incarnation: 10 }).start()
    learn(rig, 'b', FAULTY)
    replace(rig, 0, 256, FAULTY)
    t.equal(rig.standing('b'), ABSENT)
    const fresh = new Rig({ id: 'c', incarnation: 10 }).start()
    const { records } = rig.node.syncAnswer(0, fresh.node.syncOffer(false))
    t.notOk(
      records.some(({ id }) => ['b', 'c'].includes(String(Buffer.from(id)))),
      'the archived records of other members are not sent',
    )
    const [opener, answerer] = direction === 'opens' ? [other, rig] : [rig, other]
    for (let round = 0; round < 2; round++) {
      const answer = answerer.node.syncAnswer(0, opener.node.syncOffer(false))
      answerer.node.syncFinish(0, opener.node.syncClose(0, answer))
    }
    t.equal(rig.standing('b'), ALIVE, direction)
  }
})

t.test('a departed member costs at most 300 bytes of heap', async (t) => {
  setFlagsFromString('--expose-gc')
  const gc = runInNewContext('gc') as () => void
  const rig = new Rig().start()
  const heapAfter = (from: number, to: number): number => {
    replace(rig, from, to, FAULTY)
    gc()
    return process.memoryUsage().heapUsed
  }
  const before = heapAfter(0, 2_000)
  const bytes = (heapAfter(2_000, 22_000) - before) / 20_000
  t.equal(rig.node.archivedCount, 22_000 - 256)
  t.ok(bytes <= 300, `${Math.round(bytes)} bytes`)
})

t.test(
  'replaced members are still contacted, but do not delay recovery from a partition',
  async (t) => {
    const attempts = (replacements: number): string[] => {
      const rig = new Rig().start('b', 'c').quiet()
      replace(rig, 0, replacements, FAULTY)
      replace(rig, 1_000, 1_001, LEFT)
      rig.receive('b', { updates: [...dead('c', 10), ...dead('b', 10)] })
      return rig.runTo(rig.now + 200_000).syncs.map((member) => rig.node.table.id(member))
    }
    const useful = (ids: string[]): number => ids.filter((id) => id.length === 1).length
    const [fresh, aged] = [attempts(0), attempts(500)]
    t.ok(useful(aged) >= 0.9 * useful(fresh), `${useful(aged)} against ${useful(fresh)}`)
    t.ok(aged.includes(podId(499)))
  },
)

t.test('a restart is not flapping, and clears the record of the previous process', async (t) => {
  const rig = new Rig({ epochSeconds: 1_000 }).start('b', 'c', 'd', 'e').quiet()
  const suspicionMs = (id: string, incarnation: number): number => {
    rig.receive('b', { updates: [claim(id, incarnation, SUSPECT, accuser('b'))] })
    const { startedAt, deadline } = rig.node.inside.suspicions.of(rig.node.table.findId(id))!
    return deadline - startedAt
  }
  const comeBack = (id: string, ...incarnations: number[]): void => {
    for (const next of incarnations) {
      rig.receive('b', { updates: [...dead(id, rig.incarnation(id)), alive(id, next)] })
    }
  }
  const usual = suspicionMs('c', 10)
  comeBack('c', 1_003, 1_004, 1_005)
  t.equal(suspicionMs('c', 1_005), usual)
  for (const id of ['d', 'e']) {
    comeBack(id, 11, 12, 13)
    t.ok(suspicionMs(id, 13) > usual)
  }
  comeBack('d', 1_003)
  t.equal(suspicionMs('d', 1_003), usual)
  rig.receive('e', { updates: [alive('e', 1_003)] })
  t.equal(suspicionMs('e', 1_003), usual, 'a restart before the verdict also clears the record')
})

t.test('a member that has left neither probes others nor declares them faulty', async (t) => {
  const rig = new Rig().start('b', 'c', 'd').quiet()
  rig.answering = false
  rig.deadline = rig.node.leave(rig.now)
  rig.receive('b', { updates: [claim('c', 10, SUSPECT, accuser('b'))] })
  rig.runTo(rig.now + 60_000)
  t.same(rig.of('ping'), [])
  t.same([rig.standing('b'), rig.standing('c')], [ALIVE, SUSPECT])
})

t.test('a sync with a remembered address continues only within the cluster', async (t) => {
  const sync = (id: string, genesis: number, joining = false, ...peers: string[]) => {
    const [us, peer] = [new Rig().start(), new Rig({ id }).start(...peers)]
    us.node.adoptGenesis(7)
    peer.node.adoptGenesis(genesis)
    const options = { to: endpointOfName('b'), joining, connectTimeoutMs: 1, expectedIds: ['b'] }
    const [opener, answerer] = [new SyncInitiator(us.node, options), new SyncResponder(peer.node)]
    const back: Connection = { send: (message) => opener.receive(0, message, forth), close() {} }
    const forth: Connection = { send: (message) => answerer.receive(0, message, back), close() {} }
    opener.begin(0, forth)
    return [us.standing(id), peer.node.genesis]
  }
  t.same(sync('b', 8), [ALIVE, 8], 'the sync continues with the expected member')
  t.same(
    sync('c', 7),
    [ALIVE, 7],
    'the sync continues with another member that has the same founder',
  )
  t.same(
    sync('c', 8, true, 'a'),
    [ALIVE, 8],
    'the sync continues with a member that remembers the restarted process',
  )
  t.same(sync('c', 8), [ABSENT, 8], 'the sync stops with a stranger')
  t.same(sync('c', 0), [ABSENT, 0], 'a stranger does not learn the genesis')
  t.same(sync('b', 0), [ALIVE, 7], 'a verified member learns the genesis')
})
