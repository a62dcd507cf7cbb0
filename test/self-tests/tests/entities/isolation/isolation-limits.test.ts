import t from 'tap'
import type { Experience } from '../../../entities/isolation/healthy-traffic.js'
import { findViolations, type Observations } from '../../../entities/isolation/isolation-limits.js'
import { type IsolationPlan, isolationPlan } from '../../../entities/isolation/isolation-plan.js'
import { INJECTED } from '../../../entities/isolation/misbehaviours.js'
import type { Usage } from '../../../entities/isolation/subject-service.js'

function experience(latencies: Partial<Experience['latencies']> = {}, bytes = 100): Experience {
  return {
    latencies: { call: [4], 'nested call': [9], message: [5], alarm: [0], ...latencies },
    bytes,
  }
}

function used(usage: Partial<Usage>, key = 'bad'): Partial<Observations> {
  return { usages: new Map([[key, { runs: [], bytes: 0, operations: 0, ...usage }]]) }
}

const every = (ms: number, length: number): number[] => Array.from({ length }, (_, at) => at * ms)
const ended = (error: string | undefined, ms = 30_000) => ({ outcomes: [{ error, ms }] })

const HARMLESS: Observations = {
  baseline: experience(),
  loaded: experience(),
  failures: [],
  unfinished: 0,
  miscounts: [],
  usages: new Map(),
  outcomes: [],
  hasRun: true,
  faults: 1,
  exits: 0,
}
const CRASHING_CALL = { kind: 'exits', trigger: 'call' } as const
const LOST = ended('two owners')

/** Each case differs from a harmless run of an alarm that hangs. Those without a pattern pass. */
const CASES: readonly [Partial<IsolationPlan>, Partial<Observations>, RegExp?][] = [
  [{}, { loaded: experience({ call: [8], alarm: [2_000] }, 1_100) }],
  [{}, { loaded: experience({ call: [8.1] }) }, /healthy call has risen from 4.0 to 8.1 ms/],
  [{}, { loaded: experience({ call: [...every(0, 99), 50] }) }],
  [{}, { loaded: experience({ 'nested call': [19] }) }, /healthy nested call/],
  [{}, { loaded: experience({ message: [11] }) }, /healthy message/],
  [{}, { loaded: experience({ alarm: [0, 2_001] }) }, /alarm was 2001 ms late/],
  [{}, { loaded: experience({}, 1_101) }, /has written 1001 more bytes/],
  [{}, used({ runs: every(3_000, 20), bytes: 10_000, operations: 80 })],
  [{}, used({ runs: every(2_999, 20) }), /11 runs in 30000 ms/],
  [{}, used({ bytes: 10_001 }), /10001 bytes/],
  [{}, used({ operations: 81 }), /81 loads and commits/],
  [{ kind: 'floods a receiver' }, used({ runs: every(1, 1_000) }, 'bad/sink')],
  [{ kind: 'floods a receiver' }, used({ runs: every(1, 11) }), /11 runs/],
  [{}, { baseline: experience({ call: [] }) }, /healthy call was never measured/],
  [{}, { loaded: experience({ alarm: [] }) }, /healthy alarm was never measured/],
  [{}, { faults: 0 }, /no fault was reported/],
  [{ kind: 'broadcasts late', trigger: 'call' }, { ...ended(undefined), faults: 0 }, /no fault/],
  [{}, { unfinished: 1 }, /1 healthy operations have never finished/],
  [{}, { hasRun: false }, /never run/],
  [{ kind: 'has a newer format' }, {}, /has run on a bad record/],
  [{}, { exits: 1 }, /1 processes have exited, but the limit is 0/],
  [{ kind: 'exits' }, { exits: 6, failures: ['two owners'] }],
  [{ kind: 'exits' }, { exits: 7 }, /the limit is 6/],
  [{ kind: 'exits' }, { exits: 1, failures: ['two owners'] }, /1 healthy calls have failed/],
  [{ kind: 'exits' }, { exits: 2, failures: ['timed out'] }, /1 healthy calls have failed/],
  [CRASHING_CALL, { ...LOST, exits: 2 }],
  [CRASHING_CALL, { ...LOST, exits: 3 }, /the limit is 2/],
  [CRASHING_CALL, {}, /1 calls have never finished/],
  [CRASHING_CALL, ended(undefined), /ended after 30000 ms with a result/],
  [{ kind: 'is slow', trigger: 'call' }, ended('timed out'), /with timed out/],
  [{ kind: 'cannot commit', trigger: 'call' }, ended('timed out: busy'), /with timed out/],
  [{ kind: 'cannot commit', trigger: 'nested call' }, ended('timed out: busy')],
  [{ kind: 'is rejected by the store', trigger: 'call' }, ended(INJECTED), /after 30000 ms/],
]

t.test('each limit accepts its boundary, and reports what exceeds it', async (t) => {
  for (const [changes, seen, expected] of CASES) {
    const plan = { ...isolationPlan(1), kind: 'hangs', trigger: 'alarm', count: 1, ...changes }
    const violations = findViolations(plan as IsolationPlan, { ...HARMLESS, ...seen })
    t.equal(violations.length, expected ? 1 : 0, String(violations))
    if (expected) t.match(violations[0], expected)
  }
})
