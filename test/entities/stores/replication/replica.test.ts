import t from 'tap'
import { type Body, newOperation } from '../../../../lib/entities/stores/replication/index.js'
import { Group, type Packet, rowOf } from './helpers.js'

const ofType =
  (type: Body['type'], to?: string) =>
  (packet: Packet): boolean =>
    packet.message.body.type === type && (to === undefined || packet.to === to)

/** Returns a group in which the key `k` has the confirmed etag `1`. */
function withRow(names: string, backups = 1): Group {
  const group = Group.started(names, { backups })
  group.commit(names[0], undefined, rowOf('1'))
  return group.run()
}

t.test('a history is created only by minMembers replicas that all respond', async (t) => {
  const group = new Group('ab').see('a').see('b').sync()
  t.equal(group.read('a'), 'retry', 'one replica does not serve')
  group.see('ab', { strangers: ['c'] }).sync()
  t.equal(group.at('a').view, undefined, 'a member that has not been greeted may know a history')
  group.partition('a').see('ab').run().at('a').timeout()
  t.equal(group.at('a').view, undefined, 'a timeout does not replace a response')
  t.equal(group.heal().sync().assignment('b'), 'ab')
  t.equal(Group.started('a', { minMembers: 1 }).read('a'), undefined, 'minMembers can be 1')
})

t.test('a host that appears during the first phase delays the first view', async (t) => {
  const group = new Group('abc').see('ab').see('abc').run()
  t.same(group.sync().at('c').view?.number, 1)
  t.equal(group.at('c').view?.voters.length, 3)
})

t.test(
  'a replica rejects a first view if it knows members that the founder has not asked',
  async (t) => {
    for (const known of [{ strangers: ['c'] }, { hosts: ['a', 'b', 'c'] }]) {
      const group = new Group('ab').see('ab', known, 'b').see('ab', {}, 'a').sync()
      t.same([group.at('a').view, group.at('a').ballot], [undefined, undefined])
      t.equal(group.see('ab').sync().assignment('b'), 'ab')
    }
  },
)

t.test('a first view that omits a host is accepted once that host reports no view', async (t) => {
  const group = new Group('abc').see('abc', {}, 'b').see('ab', {}, 'a').run()
  t.equal(group.at('a').view, undefined)
  t.equal(group.see('abc').sync().sync().at('c').view?.voters.length, 3)
})

t.test('the hosts that join a large table during a pause share one view', async (t) => {
  const votersOf = (group: Group): number => group.run().at('a').view!.voters.length
  const large = (): Group => Group.started('abcdefghi', { batchesJoins: true }).add('j').add('k')
  const group = large().see('abcdefghij')
  t.equal(votersOf(group), 9)
  t.equal(votersOf(group.see('abcdefghijk')), 9)
  group.at('a').resume()
  t.same([votersOf(group), group.at('a').view!.number], [11, 2])

  t.equal(votersOf(large().kill('i').see('abcdefghjk')), 10, 'a failure does not wait')
  const stalled = large()
    .see('abcdefghij')
    .see('abcdefghij', { stalled: ['b'] }, 'a')
  t.equal(votersOf(stalled), 10, 'nor does a stall')
  t.equal(votersOf(large().see('abcdefghi', { leaving: ['i'] })), 8, 'nor does a leave alone')
  const small = Group.started('abc', { batchesJoins: true }).add('d')
  t.equal(votersOf(small.see('abcd')), 4, 'a small table never waits')
})

t.test('a new replica of a large table receives one view, or more if it asks again', async (t) => {
  const senders = (group: Group): string => {
    const views = group.packets.filter(ofType('view'))
    return views.map(({ from }) => from).join('')
  }
  const group = Group.started('abcdefghi').add('j')
  group.isHeld = ofType('view')
  group.see('abcdefghij', { hosts: [...'abcdefghi'] }).run()
  t.equal(senders(group), 'a')
  group.packets = []
  t.equal(senders(group.sync()), 'abcdefghi')
})

t.test('large tables have different coordinators, none of which is new', async (t) => {
  const coordinators = [...'abcdefghijkl'].map((_, at, all) => {
    // Each table has its own names.
    const names = all.map((_name, rank) => String.fromCharCode(0x100 * (at + 1) + rank)).join('')
    const group = Group.started(names.slice(0, 9), { slots: 12 })
    for (const name of names.slice(9)) group.add(name)
    group.see(names).run()
    const seen = new Set([...names].map((name) => group.at(name).coordinator))
    t.equal(seen.size, 1)
    return names.indexOf([...seen][0])
  })
  t.ok(new Set(coordinators).size >= 5 && Math.max(...coordinators) < 9, String(coordinators))
})

t.test('a replica without a view asks each new replica only once between syncs', async (t) => {
  const group = new Group('abcd', { minMembers: 5 })
  for (const live of ['ab', 'abc', 'abcd']) group.see(live, {}, 'b').collect()
  t.same(
    group.packets.filter(ofType('report')).map(({ to }) => to),
    ['a', 'c', 'd'],
  )
})

t.test('a commit is a compare-and-set that finishes when the backup has the row', async (t) => {
  const group = Group.started('ab').partition('a')
  const create = group.commit('a', undefined, rowOf('1'))
  t.equal(group.outcome(create), 'pending')
  t.equal(group.heal().outcome(create), 'done')
  t.same(group.at('b').rows[0].get('k'), rowOf('1'))
  t.equal(group.outcome(group.commit('a', undefined, rowOf('2'))), 'conflict')
  t.equal(group.outcome(group.commit('a', '1')), 'done', 'a comparison succeeds')
  t.equal(group.outcome(group.commit('b', '1')), 'retry', 'a backup does not serve')
  t.equal(group.outcome(group.commit('a', '1', null)), 'done')
  t.equal(group.at('b').rows[0].size, 0, 'the deletion reaches the backup')
})

t.test('another host becomes the backup while the ring still prefers a dead member', async (t) => {
  const group = withRow('abc').kill('b')
  t.equal(
    group
      .see('ac', { targets: [['a']] })
      .run()
      .assignment('a'),
    'ac',
  )
})

t.test('after a crash the backup serves before any row has been copied', async (t) => {
  const group = withRow('abc').kill('a')
  group.isHeld = ofType('confirm')
  group.see('cb').run()
  t.equal(group.assignment('b'), 'b+c', 'the holder leads, although the ring prefers c')
  t.equal(group.heal().run().assignment('b'), 'cb', 'c leads once it has the rows')
  t.equal(group.read('c'), '1')
  t.same(group.losses, [])
})

t.test('a deposed primary confirms neither writes nor reads', async (t) => {
  const group = withRow('abc').partition('a').see('bc').run()
  t.equal(group.outcome(group.commit('b', '1', rowOf('2'))), 'done')
  const [read, write] = [group.load('a'), group.commit('a', '1', rowOf('3'))]
  t.equal(group.outcome(write), 'pending')
  group.heal()
  t.same([group.outcome(read), group.outcome(write)], ['retry', 'retry'])
  t.equal(group.read('b'), '2')
  t.equal(group.at('a').rows[0].size, 0, 'the obsolete copy is dropped')
})

t.test('a write that reached only one backup is copied to the other when read', async (t) => {
  const group = withRow('abc', 2)
  group.isHeld = ofType('batch', 'c')
  t.equal(group.outcome(group.commit('a', '1', rowOf('2'))), 'pending')
  group.packets = []
  t.equal(group.kill('a').heal().see('bc').run().read('b'), '2')
  group.kill('b').see('c', { ended: ['b'] })
  t.equal(group.read('c'), '2', 'the row that was read survives the next crash')
})

t.test('a write that is repeated after a failover takes effect once', async (t) => {
  const repeat = (lost: Body['type'], etag: string | undefined, key: string, next?: string) => {
    const group = withRow('abc')
    group.isHeld = ofType(lost)
    const write = group.commit('a', etag, rowOf('2'), key)
    group.run().packets = []
    group.kill('a').heal().see('bc').run()
    if (next !== undefined) group.commit('b', '2', rowOf(next))
    return [group.outcome(group.execute('b', write)), group.read('b', key)]
  }
  t.same(repeat('confirm', '1', 'k'), ['done', '2'], 'the first attempt had arrived')
  t.same(repeat('batch', '1', 'k'), ['done', '2'], 'the first attempt was lost')
  t.same(
    repeat('confirm', '1', 'k', '3'),
    ['unknown', '3'],
    'the outcome is unknown if the row has changed since',
  )
  t.same(
    repeat('batch', undefined, 'new'),
    ['unknown', undefined],
    'the outcome is unknown if the row may have been deleted',
  )
})

t.test('a lost batch is sent again, and a delayed duplicate is ignored', async (t) => {
  const group = withRow('ab').partition('a')
  const write = group.commit('a', '1', rowOf('2'))
  const [delayed] = group.run().packets.splice(0)
  group.heal().at('a').resend('b')
  t.equal(group.outcome(write), 'done')
  group.deliver(delayed)
  const [duplicateConfirmation] = group.packets.splice(0)
  const next = group.partition('a').commit('a', '2', rowOf('3'))
  group.run().deliver(duplicateConfirmation)
  t.equal(group.outcome(next), 'pending', 'an old confirmation does not confirm a new batch')
  group.heal().run().deliver(delayed)
  t.equal(group.at('b').rows[0].get('k')?.etag, '3')
})

t.test('rows are copied in bounded chunks while writes continue', async (t) => {
  const group = Group.started('ab', { slots: 2 })
  const data = 'x'.repeat(10_000)
  for (let key = 0; key < 100; key++) group.commit('a', undefined, { etag: '1', data }, `${key}`)
  group.run().add('c').kill('b')
  group.isHeld = ofType('batch')
  group.see('ac').run()
  const sizes: number[] = []
  for (let key = 0; key < 4 || group.assignment('a') === 'a+c'; key++) {
    if (key < 4) group.commit('a', '1', key % 2 === 0 ? null : rowOf('2'), `${key * 33}`)
    for (const packet of group.packets.splice(0)) {
      sizes.push(JSON.stringify(packet.message).length)
      group.deliver(packet)
    }
    group.run()
  }
  group.heal().run()
  t.ok(Math.max(...sizes) < 160_000, 'no batch contains the whole slot')
  const [primary, learner] = [group.at('a').rows[0], group.at('c').rows[0]]
  const contents = (rows: typeof primary) => rows.keys().map((key) => key + rows.get(key)?.etag)
  t.same(contents(learner).sort(), contents(primary).sort())
})

t.test('a copy that is interrupted by a change of the slot starts again', async (t) => {
  const group = Group.started('abc')
  const data = 'x'.repeat(100_000)
  for (const key of 'vwxyz') group.commit('a', undefined, { etag: '1', data }, key)
  group.run().isHeld = ofType('batch', 'c')
  t.equal(group.see('acb').run().assignment('a'), 'ab+c')
  t.equal(group.kill('b').see('ac').run().assignment('a'), 'a+c')
  t.equal(group.heal().run().assignment('a'), 'ac')
  t.equal(group.at('c').rows[0].size, 5)
})

t.test('a copy progresses behind a backlog of writes, and the backlog is bounded', async (t) => {
  const group = withRow('abc').kill('b')
  const data = 'x'.repeat(1_024 * 1_024)
  for (const key of 'xyz') group.commit('a', undefined, { etag: '1', data }, key)
  group.isHeld = ofType('batch')
  group.see('ac').run()
  const writes = Array.from({ length: 40 }, (_, key) => {
    return group.commit('a', undefined, { etag: '1', data }, `${key}`)
  })
  t.equal(group.outcome(writes[39]), 'retry', 'the primary sheds load')
  t.equal(group.heal().outcome(writes[30]), 'done')
  t.equal(group.assignment('a'), 'ac')
})

t.test('a finished copy is reported again if an unrelated view change overtakes it', async (t) => {
  const group = withRow('abc').see('bac').run()
  group.isHeld = ({ message: { body } }) => body.type === 'report' && body.copied.length > 0
  t.equal(group.see('bca').run().assignment('a'), 'ba+c')
  group.packets = []
  group.add('d').see('bcad').run()
  t.equal(group.heal().run().assignment('a'), 'bc')
})

t.test('a response that arrives after a view change is ignored', async (t) => {
  const group = withRow('abc')
  group.isHeld = ofType('confirm')
  group.commit('a', '1', rowOf('2'))
  const [confirmation] = group.run().packets.splice(0)
  group.heal().add('d').see('abcd').run().deliver(confirmation)
  group.collect()
  t.same(group.packets, [])
})

t.test('a minority cannot change the view', async (t) => {
  const group = withRow('abc').partition('b').see('b').sync()
  t.equal(group.at('b').hasQuorum, false)
  t.equal(group.assignment('b'), 'ab')
  group.see('bc', {}, 'b').run().at('b').timeout()
  t.equal(group.assignment('b'), 'ab', 'believing that a quorum is live is not enough')
})

t.test('of two halves only the one with the lowest name continues', async (t) => {
  const group = withRow('ab').partition('a').see('a').see('b').sync()
  t.same([group.read('a'), group.read('b')], ['1', 'retry'])
  group.commit('a', '1', rowOf('2'))
  t.equal(group.heal().see('ab').sync().assignment('b'), 'ab')
  t.equal(group.at('b').rows[0].get('k')?.etag, '2')
  t.same(group.losses, [])
})

t.test('the last replica continues when all other voters have ended', async (t) => {
  const group = withRow('abc', 2).kill('ab')
  t.equal(group.see('c', { ended: ['a'] }).read('c'), 'retry')
  t.equal(group.see('c', { ended: ['a', 'b'] }).read('c'), '1')
})

t.test('a slot whose holders are unreachable waits, and keeps its rows', async (t) => {
  const group = withRow('abcde').partition('ab').see('cde').see('ab').sync()
  t.equal(group.assignment('c'), 'ab')
  t.equal(
    group
      .see('cde', { ended: ['a'] })
      .run()
      .assignment('c'),
    'ab',
    'b might still return',
  )
  t.equal(group.outcome(group.commit('a', '1', rowOf('2'))), 'done', 'the holders still serve')
  t.equal(group.heal().see('abcde').sync().read('a'), '2')
  t.same(group.losses, [])
})

t.test('a slot restarts empty and is reported when no holder can return', async (t) => {
  for (const reason of ['ended', 'abandoned']) {
    const group = withRow('abcde').partition('ab')
    group.see('cde', { [reason]: ['a', 'b'] }).run()
    t.equal(group.read('c'), undefined)
    t.same(group.losses.map(({ by }) => by).sort(), ['c', 'd', 'e'], reason)
    t.match(group.losses[0], { slots: [0], reason: 'emptied' })
    t.equal(group.heal().see('abcde').sync().read('a'), undefined, 'old rows do not reappear')
  }
})

t.test('a false suspicion does not remove the only holder that is running', async (t) => {
  const group = Group.started('abcde').see('deabc').run().kill('e')
  t.equal(group.assignment('a'), 'de')
  group.see('eabc', {}, 'a').run().at('a').timeout()
  group.run().at('a').timeout()
  t.match(group.run().assignment('a'), /^de/, 'e has not responded, so d keeps its copy')
})

t.test('a leaving replica stays a holder until its copy has been replaced', async (t) => {
  const group = withRow('abc')
  group.isHeld = ofType('batch')
  t.equal(
    group
      .see('abc', { leaving: ['a'] })
      .run()
      .assignment('a'),
    'ba+c',
  )
  t.equal(group.heal().run().assignment('a'), 'bc')
  t.same(
    group.at('a').view?.voters.map(({ name }) => name),
    ['b', 'c'],
  )
  group
    .kill('a')
    .see('bc', { hosts: ['b'] })
    .run()
  t.equal(group.assignment('b'), 'bc', 'a replica that merely has no weight remains a backup')
  group.see('bc', { leaving: ['b', 'c'] }).run()
  t.equal(group.assignment('b'), 'bc', 'nothing changes when all replicas leave')
})

t.test('a replica that stores nothing proposes no view without voters', async (t) => {
  const group = withRow('ab')
    .add('c')
    .see('abc', { hosts: ['a', 'b'] })
    .sync()
  group.kill('ab').see('c', { hosts: [], ended: ['a', 'b'] })
  t.equal(group.assignment('c'), 'ab')
})

t.test('a view that may have been decided is proposed again', async (t) => {
  const group = withRow('abc')
  group.isHeld = (packet) => ofType('accept', 'b')(packet) || ofType('report')(packet)
  group.see('bac', {}, 'a').run().at('a').timeout()
  const decided = group.at('a').view
  t.equal(decided?.number, 2)
  group.run().packets = []
  group.isHeld = ({ message }) => message.viewNumber > 1
  group.kill('a').see('bc').run()
  t.equal(group.at('b').view?.id, decided?.id)
})

t.test('of two competing proposers the higher ballot decides', async (t) => {
  const group = withRow('abc').see('ac', {}, 'a').see('bc', {}, 'b')
  group.collect()
  group.packets.reverse()
  group.run()
  t.equal(group.at('a').ballot, undefined, 'the rejected proposer gives up')
  t.equal(group.assignment('c'), 'bc')
})

t.test('a lost request of either phase is repeated', async (t) => {
  for (const type of ['prepare', 'accept'] as const) {
    const group = withRow('abc').kill('b')
    group.isHeld = ofType(type)
    group.see('ac').run().packets = []
    group.heal().at('a').resend('c')
    t.equal(group.run().assignment('c'), 'ac', type)
  }
})

t.test('a response to an earlier ballot is not counted', async (t) => {
  const group = withRow('abc').kill('b')
  group.isHeld = ofType('promise')
  const [promise] = group.see('ac').run().packets.splice(0)
  group.at('a').timeout()
  group.sync().deliver(promise)
  t.equal(group.run().at('a').view?.number, 1)
})

t.test('when two histories meet, the older one wins and the loss is reported', async (t) => {
  for (const startedAt of [1, 2]) {
    const group = withRow('ab').add('c').add('d').see('cd', { startedAt }).run()
    group.commit('c', undefined, rowOf('other'))
    group.run().see('cdab').sync().sync()
    t.equal(group.read('c'), '1')
    t.same(group.losses.map(({ by, reason }) => by + reason).sort(), ['cdiverged', 'ddiverged'])
  }
})

t.test('a replica that continued after its eviction yields and reports the loss', async (t) => {
  const group = withRow('ab').partition('b').see('a').add('c').see('ac').run()
  group.commit('a', '1', rowOf('2'))
  group
    .run()
    .kill('a')
    .see('b', { ended: ['a'] })
  for (const name of 'wxyz') group.add(name).partition(`b${name}`).see(`b${name}`).run().kill(name)
  group.see('b').see('c', { ended: ['a'] })
  t.ok((group.at('b').view?.number ?? 0) > (group.at('c').view?.number ?? 0))
  group.packets = []
  t.equal(group.heal().see('bc').sync().read('b'), '2')
  t.same(group.losses, [{ slots: [0], reason: 'diverged', by: 'b' }])
})

t.test('two replicas that each believed the other had exited reunite and report it', async (t) => {
  const group = withRow('ab').partition('a')
  group.see('a', { ended: ['b'] }).see('b', { ended: ['a'] })
  t.equal(group.heal().see('ab').sync().assignment('b'), 'ab')
  t.same(group.losses, [{ slots: [0], reason: 'diverged', by: 'b' }])
})

t.test('messages that no correct replica would send change nothing', async (t) => {
  const group = withRow('abc')
  const { id: viewId, number: viewNumber } = group.at('a').view ?? { id: '', number: 0 }
  const batch: Body = { type: 'batch', sequence: 9, entries: [{ kind: 'clear', slot: 0 }] }
  const send = (to: string, body: Body) => group.at(to).receive('c', { viewId, viewNumber, body })
  t.equal(send('b', batch), undefined)
  t.equal(send('b', { type: 'confirm', sequence: 1, mismatches: [] }), undefined)
  t.equal(send('a', { type: 'report', copied: [0] }), undefined)
  t.equal(
    group.add('d').at('d').receive('c', { viewId: '', viewNumber: 0, body: batch }),
    undefined,
  )
  t.equal(group.at('b').rows[0].size, 1)
})

t.test('a view stays small after many restarts', async (t) => {
  const names = Array.from({ length: 200 }, (_, index) => String.fromCharCode(0x100 + index))
  const group = Group.started(names[0] + names[1], { slots: 2 })
  group.execute(names[0], newOperation('commit', 0, 'k', undefined, rowOf('1')))
  for (let index = 2; index < names.length; index++) {
    const [dead, survivor, started] = names.slice(index - 2)
    group
      .run()
      .kill(dead)
      .add(started)
      .see(survivor + started, { ended: [dead] })
  }
  t.equal(group.run().read(names[198]), '1')
  t.ok(JSON.stringify(group.at(names[199]).view).length < 2_000)
})
