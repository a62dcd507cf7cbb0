import { serialize } from 'node:v8'
import t from 'tap'
import { CrashProbation } from '../../../lib/cluster/outliers/crash-probation.js'
import { joinCluster } from '../../../lib/index.js'

const RINGS = [{ name: 'work', since: 1 }]
const NO_LOOP = [0, 0]

/** Creates a member whose clock, member list and messages the test controls. */
function createMember({ isEnabled = false, responses = {} } = {}) {
  const [members, warnings, counters] = [new Map(), [], { messagesMalformed: 0 }]
  let [now, processes, handler] = [0, 0]
  const newInstance = () => String(++processes).padStart(16, '0')
  const probation = new CrashProbation({
    instance: newInstance(),
    isEnabled,
    runtime: { now: () => now, wallMs: () => now },
    roster: { get: (id) => members.get(id), live: () => [...members.values()] },
    messenger: {
      counters,
      handlers: { addInternal: (_, respond) => (handler = respond) },
      callInternal: async (id) => responses[id] ?? Promise.reject(new Error('no handler')),
    },
    notifier: { enqueue: (call) => call(), log: (...entry) => warnings.push(entry[2]) },
  })
  const wait = (seconds) => (now += 1_000 * seconds)
  function change(id, fields) {
    const before = members.get(id)
    members.set(id, { id, ...before, ...fields })
    probation.follow(members.get(id), before)
  }
  function start(id, fields) {
    change(id, { state: 'alive', instance: newInstance(), rings: RINGS, ...fields })
  }
  function crash(id) {
    change(id, { state: 'suspect' })
    change(id, { state: 'faulty' })
  }
  /** Runs a process for each id, one after another, and crashes each process. */
  function run(ids, seconds = 20, fields = {}) {
    for (const id of ids) {
      start(id, fields)
      wait(seconds)
      crash(id)
    }
  }
  /** Returns the crashes and their longest lifetime in seconds, as a new process receives them. */
  function request(id, instance = newInstance()) {
    const response = handler(Buffer.from(instance), id)
    return [response[0], response.readUInt32BE(1) / 1_000]
  }
  return { probation, warnings, counters, wait, change, start, crash, run, request }
}

function responseOf(crashes, lifetimeMs) {
  const response = Buffer.alloc(5, crashes)
  response.writeUInt32BE(lifetimeMs, 1)
  return response
}

t.test('members with a weight of 0 neither cause a probation nor prevent one', async (t) => {
  const { run, request, warnings } = createMember()
  run('abc', 20, { weight: 0 })
  t.same([request('d'), warnings], [NO_LOOP, []])
  run('ee', 20, { weight: 1 })
  t.same(request('e'), [2, 20])
})

t.test('a loop needs two crashes under one id, or under ids that never return', async (t) => {
  for (const [crashed, id, expected] of [
    ['a', 'a', NO_LOOP],
    ['aa', 'a', [2, 20]],
    ['abc', 'd', [3, 20]],
    ['aa', 'b', NO_LOOP],
    ['ab', 'a', NO_LOOP],
    ['baa', 'a', NO_LOOP],
    ['aab', 'c', NO_LOOP],
  ]) {
    const { run, request } = createMember()
    run(crashed)
    t.same(request(id), expected, `${id} after ${crashed}`)
  }
})

t.test('a long run starts a new loop, and a crash expires after 20 minutes', async (t) => {
  const { run, request, wait } = createMember()
  run('aa')
  run('a', 300)
  t.same(request('a'), NO_LOOP)
  run('a', 299)
  t.same(request('a'), [2, 299])
  wait(901)
  t.same(request('a'), NO_LOOP)
})

t.test('hosts that have run side by side do not form a loop', async (t) => {
  const { start, crash, wait, request, warnings } = createMember()
  for (const id of 'ab') start(id)
  wait(10)
  for (const id of 'ab') crash(id)
  t.same(request('c'), NO_LOOP)
  start('d')
  t.same(warnings, [])
})

t.test('new hosts that are lost with their zone cause no warning', async (t) => {
  // A member that has just joined sees all hosts start at the same time.
  for (const [startGap, suspicionGap] of [
    [0.2, 0.5],
    [0, 2.5],
  ]) {
    const { start, change, wait, warnings } = createMember()
    for (const id of 'ab') {
      start(id)
      wait(startGap)
    }
    wait(1)
    for (const id of 'ab') {
      change(id, { state: 'suspect' })
      wait(suspicionGap)
    }
    start('d')
    t.same(warnings, [])
  }
})

t.test('hosts that were already suspect when this member joined cause no warning', async (t) => {
  const { start, change, wait, warnings } = createMember()
  for (const id of 'ab') {
    start(id)
    change(id, { state: 'suspect' })
    wait(0.001)
  }
  start('c')
  t.same(warnings, [])
})

t.test('a replacement that is seen just before the crash continues the loop', async (t) => {
  const { start, crash, wait, warnings } = createMember()
  start('a')
  wait(20)
  start('b')
  wait(1)
  crash('a')
  wait(4)
  crash('b')
  start('c')
  t.equal(warnings.length, 1)
})

t.test(
  'a quick loop is recognised although each replacement is seen before the crash',
  async (t) => {
    const { start, crash, wait, warnings } = createMember()
    start('a')
    for (const [crashing, replacement] of ['ab', 'bc', 'cd', 'de', 'ef', 'fg']) {
      wait(0.8)
      start(replacement)
      wait(0.2)
      crash(crashing)
    }
    wait(1)
    start('h')
    t.equal(warnings.length, 1)
  },
)

t.test('only one new id inherits a loop', async (t) => {
  const { run, start, request } = createMember()
  run('ab')
  start('client', { rings: [] })
  t.same([request('c'), request('d')], [[2, 20], NO_LOOP])
  run('c')
  start('e')
  t.same(request('f'), NO_LOOP, 'even if the successor has sent its request to other hosts')
})

t.test('a crash counts before the process is declared faulty', async (t) => {
  for (const [ids, state] of [
    ['aaa', 'alive'],
    ['abc', 'suspect'],
  ]) {
    const { run, start, wait, change, request } = createMember()
    run(ids[0])
    start(ids[1])
    wait(5)
    change(ids[1], { state })
    t.same(request(ids[2]), [2, 5])
  }
})

t.test('an outage, an interrupted leave and the loss of a client are not crashes', async (t) => {
  const { run, change, request } = createMember()
  run('b')
  change('b', { state: 'alive' })
  run('cc', 20, { rings: [{ ...RINGS[0], leaving: true }] })
  run('dd', 20, { rings: [] })
  t.same([request('c'), request('d')], [NO_LOOP, NO_LOOP])
  run('aa', 20, { rings: [...RINGS, { name: 'other', leaving: true }] })
  t.same(request('a'), [2, 20])
})

t.test('the memory of crashes is bounded after 10,000 crashes with new ids', async (t) => {
  const { probation, run, request, warnings } = createMember()
  for (let crash = 0; crash < 10_000; crash++) run([`member-${crash}`], 0.1)
  t.same(request('next'), [255, 0.1])
  t.ok(serialize(probation.history).length < 50_000)
  t.equal(warnings.length, 1)
})

t.test('each loop is logged once, unless a probation contains it', async (t) => {
  const without = createMember()
  without.run('ababab')
  t.equal(without.warnings.length, 2)
  t.match(without.warnings, [/^a is in a crash loop.*set crashProbation/, /^b is in/])
  const { run, warnings } = createMember({ isEnabled: true })
  run('aa')
  run('aaa', 20, { outlier: { crashes: 2 } })
  t.same(warnings, [])
  run('aaa', 20, { outlier: undefined })
  t.match(warnings.join(), /^a is in a crash loop \(6 crashes\).*has not applied to it$/)
})

t.test('a probation lasts for two lifetimes, and for at least 30 s', async (t) => {
  for (const [lifetimeMs, seconds] of [
    [1_000, 30],
    [100_000, 200],
  ]) {
    const { probation, start, wait } = createMember({ responses: { b: responseOf(2, lifetimeMs) } })
    for (const id of 'ab') start(id)
    await probation.start()
    wait(seconds - 1)
    t.match(probation.evidence, { crashes: 2, probationEnd: seconds })
    wait(1)
    t.equal(probation.evidence, undefined)
  }
})

t.test('the loss of a host ends a probation, unless that host is a predecessor', async (t) => {
  const { probation, start, wait, change } = createMember({ responses: { a: responseOf(2, 1) } })
  for (const id of 'ab') start(id)
  await probation.start()
  change('b', { state: 'suspect' })
  wait(5)
  change('b', { state: 'faulty' })
  change('a', { state: 'suspect' })
  t.ok(probation.evidence)
  change('a', { state: 'faulty' })
  t.equal(probation.evidence, undefined)
})

t.test('malformed messages are counted, and change nothing', async (t) => {
  const responses = { a: Buffer.of(2), b: responseOf(2, 300_001) }
  const { probation, run, start, request, counters } = createMember({ responses })
  run('a')
  for (const id of 'ab') start(id)
  await probation.start()
  t.same(request('a', 'no instance'), NO_LOOP)
  t.same([probation.evidence, counters.messagesMalformed], [undefined, 3])
})

t.test('the option must be a boolean', (t) => {
  return t.rejects(joinCluster({ crashProbation: 'false' }), { code: 'BAD_OPTION' })
})
