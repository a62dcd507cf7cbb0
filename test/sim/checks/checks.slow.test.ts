import { gyre } from '#proto/gyre'
import { FAULTY, LEFT, SUSPECT, type MemberIndex } from '../../../lib/membership/core/index.js'
import {
  type RunSummary,
  LIVENESS,
  SAFETY,
  type CheckContext,
  SituationCoverageTracker,
} from '../../../sim/checks/index.js'
import { DatagramDecoder } from '../../../sim/checks/datagram-decoder.js'
import { run } from '../../../sim/index.js'
import { EMPTY_PLAN, type Plan } from '../../../sim/plans/plan.js'
import { World } from '../../../sim/world/world.js'
import { injectBug } from '../../self-tests/plants/index.js'
import t from 'tap'

t.test('false deaths are reported at the default loss rate, and among three members', async (t) => {
  const protocol = { suspicionMult: 0, relays: 0, streamPing: false }
  for (const [name, fault] of [
    ['L7', { kind: 'loss', atMs: 0 }],
    ['L13', { kind: 'cut', atMs: 0, from: [1], to: [2] }],
  ] as const) {
    const { violations } = run(
      { ...EMPTY_PLAN, nodes: 3, durationMs: 10_000, protocol, faults: [fault] },
      1,
    )
    t.ok(
      violations.some(({ check }) => check === name),
      name,
    )
  }
})

t.test('the liveness checks report a cluster that never settles', async (t) => {
  const plan: Plan = {
    ...EMPTY_PLAN,
    nodes: 5,
    settleMs: 1,
    start: 'empty',
    durationMs: 1_500,
    faults: [{ kind: 'join', atMs: 1_499, nodes: [1, 2, 3, 4] }],
  }
  const { verdict, violations } = run(plan, 1)
  t.equal(verdict, 'liveness')
  t.ok(['L3', 'L4', 'L5'].every((name) => violations.some(({ check }) => check === name)))
  const slow = { protocol: { suspicionMult: 0 }, network: { loss: 0.01 } }
  const found = new Set<string>()
  const wanted = ['L2', 'L7', 'L13']
  for (let seed = 1; seed <= 12 && !wanted.every((name) => found.has(name)); seed++) {
    const base = { ...EMPTY_PLAN, ...slow, nodes: 16, durationMs: 90_000 }
    for (const { check } of run(base, seed).violations) found.add(check)
    const lossy: Plan['faults'] = [{ kind: 'loss', atMs: 0, with: { rate: 0.1 } }]
    for (const { check } of run({ ...base, faults: lossy }, seed).violations) found.add(check)
    const cut: Plan['faults'] = [{ kind: 'cut', atMs: 0, from: [1], to: [2] }]
    const direct = { suspicionMult: 0, relays: 0, streamPing: false }
    const narrow = { ...base, protocol: direct, faults: cut }
    for (const { check } of run({ ...base, protocol: direct }, seed).violations) found.add(check)
    for (const { check } of run(narrow, seed).violations) found.add(check)
  }
  for (const name of wanted) t.ok(found.has(name), `${name} of ${[...found]}`)
  const late = {
    protocol: { suspicionMult: 100, suspicionMaxMult: 100, unheardMult: 0 },
    durationMs: 3_000,
  }
  const crash: Plan['faults'] = [{ kind: 'crash', atMs: 1_000, nodes: [1] }]
  const missed = run({ ...EMPTY_PLAN, ...late, settleMs: 1_000, faults: crash }, 1).violations
  t.ok(missed.some(({ check }) => check === 'L1'))
})

t.test('a local health score that is out of range is reported at the next tick', (t) => {
  const reports: string[] = []
  const engine = { health: 8 }
  const world = { engine: () => engine, protocolOf: () => ({ healthMax: 8 }) }
  const report: CheckContext['report'] = (_check, _observer, _subject, what) =>
    void reports.push(what)
  const scene = { world, report } as unknown as CheckContext
  const check = SAFETY.find(({ name }) => name === 'S10')?.start(scene)
  for (const health of [8, 9, 0, -1]) {
    engine.health = health
    check?.ticked?.(0)
  }
  t.same(reports, [
    'the local health score is 9, which is out of range',
    'the local health score is -1, which is out of range',
  ])
  t.end()
})

t.test('each check reports a deliberately caused violation', async (t) => {
  const reports: string[] = []
  const world = new World({ nodes: 4 })
  const scene: CheckContext = {
    world,
    decoder: new DatagramDecoder(),
    report: (check, observer, subject, what) =>
      void reports.push(`${check} ${observer} ${subject} ${what}`),
  }
  const running = new Map(SAFETY.map((check) => [check.name, check.start(scene)]))
  // Send the checks some events that contradict the actual state of the simulation.
  world.run(1_000)
  world.truth.up[2] = 0
  const silent = running.get('S20')
  const datagram = { source: 2, target: 0, length: 9_000, bytes: new Uint8Array(10), place: 0 }
  silent?.sent?.(datagram)
  world.truth.up[2] = 1
  running.get('S11')?.sent?.(datagram)
  running.get('S15')?.changed?.(0, 1 as MemberIndex, SUSPECT, FAULTY)
  running.get('S15')?.end?.()
  running.get('S22')?.changed?.(0, 1 as MemberIndex, SUSPECT, FAULTY)
  for (const check of running.values()) check.changed?.(0, 99 as MemberIndex, 1, 4)
  t.same(
    reports.map((report) => report.split(' ')[0]),
    ['S20', 'S11', 'S15', 'S15'],
    reports.join('; '),
  )
  reports.length = 0
  const ask = (sequence: number): void => {
    const from = Buffer.from('node-1')
    const pingReq = { sequence, target: Buffer.from('node-3'), budgetMs: 100 }
    const bytes = gyre.Packet.encode({ label: 1, from, pingReq }).finish()
    scene.decoder.reset()
    running.get('S8')?.sent?.({ source: 1, target: 2, length: bytes.length, bytes, place: 0 })
  }
  for (let sequence = 1; sequence < 4_200; sequence++) ask(sequence)
  t.same(reports, [])
  ask(4_199)
  t.match(reports, [/S8 1 2 the node sent the same indirect probe request to one relay twice/])
  reports.length = 0
  const crowded = { rumours: { size: 99 }, suspicions: { size: 99 } }
  const full = Object.create(world, {
    waiting: { value: 1e9 },
    engine: { value: () => ({ inside: crowded, table: { size: 1 } }) },
  }) as World
  const bounded = SAFETY.find(({ name }) => name === 'S19')
  bounded?.start({ ...scene, world: full }).second?.()
  t.equal(reports.length, 9)
  reports.length = 0
  const burst = { plan: EMPTY_PLAN, world, burst: 1e6, asleep: [] } as unknown as RunSummary
  LIVENESS.find(({ name }) => name === 'L11')?.evaluate(burst, scene)
  t.match(reports, [/L11.*1000000 datagrams within 100 ms after a stall/])
  reports.length = 0
  const leave: Plan['faults'] = [{ kind: 'leave', atMs: 0, nodes: [3] }]
  const unseen = { plan: { ...EMPTY_PLAN, faults: leave }, world, falseSuspects: 1 }
  LIVENESS.find(({ name }) => name === 'L6')?.evaluate(unseen as unknown as RunSummary, scene)
  t.match(reports, [
    /L6 -1 -1 running members were suspected 1 times/,
    /L6 0 3 the node did not learn that the member had left/,
  ])
  const stalled = new World({ nodes: 2 })
  stalled.stall(0, 1_000)
  const calls: string[] = []
  const twenty = SAFETY.find(({ name }) => name === 'S20')
  const report = (check: string): void => void calls.push(check)
  twenty
    ?.start({ world: stalled, decoder: new DatagramDecoder(), report })
    .sent?.({ ...datagram, source: 0 })
  t.same(calls, ['S20'])
})

t.test('a large simulation passes with the expensive checks skipped', async (t) => {
  const leave: Plan['faults'] = [{ kind: 'leave', atMs: 500, nodes: [3] }]
  const plan: Plan = { ...EMPTY_PLAN, nodes: 260, durationMs: 2_000, faults: leave }
  t.match(run(plan, 1), { verdict: 'pass', met: { length: 0 } })
})

t.test('S16 detects a merge rule that depends on the order of updates', async (t) => {
  const world = new World({ nodes: 8 })
  const found: string[] = []
  const report = (check: string): void => void found.push(check)
  const orderless = SAFETY.find(({ name }) => name === 'S16')
  const judge = (): void =>
    orderless?.start({ world, decoder: new DatagramDecoder(), report }).end?.()
  // Run until some nodes suspect the crashed member while others have not heard of the crash yet.
  world.run(1_000)
  world.crash(3)
  t.ok(world.runUntil(() => world.engine(0).viewLow !== world.engine(7).viewLow, 10_000))
  judge()
  t.same(found, [])
  t.teardown(injectBug('last-writer-wins'))
  judge()
  t.same(found, ['S16'])
})

t.test('a leave during a suspicion is recorded as a situation', async (t) => {
  const sometimes = new SituationCoverageTracker(new World({ nodes: 2 }))
  sometimes.changed(0, 1, SUSPECT, LEFT)
  t.ok(sometimes.met.has('leave races suspicion'))
})
