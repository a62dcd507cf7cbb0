import t from 'tap'
import { GyreError } from '../../../../lib/base/error.js'
import { Disturbances } from '../../entities/journal-service.js'
import { findWronglyLostCall } from '../../entities/lost-calls.js'
import { Workload } from '../../entities/workload.js'

const CALL = { error: 'two owners (including "a" and "b")', fromMs: 20_000, untilMs: 22_000 }
const killed = (endedAtMs?: number, id = 'b') => ({
  endedAtMs,
  hasVanished: false,
  cluster: { id },
})

t.test('a call may blame two owners only if two have died or hung during it', async (t) => {
  const cases: Record<string, [isAccepted: boolean, second: object, fault?: [number, boolean]]> = {
    'a second kill': [true, killed(21_000)],
    'no other fault': [false, killed()],
    'a kill before the call': [false, killed(19_000)],
    'a kill after the call': [false, killed(22_001)],
    'a graceful leave': [false, { ...killed(21_000), hasLeft: true }],
    'a vanished host that is not detected yet': [true, { ...killed(19_000), hasVanished: true }],
    'a pause': [true, killed(), [19_500, false]],
    'an earlier pause': [false, killed(), [18_000, false]],
    'a partition': [true, killed(), [19_500, true]],
    'a partition long before': [false, killed(), [1_000, true]],
  }
  for (const [name, [isAccepted, second, fault]] of Object.entries(cases)) {
    const disturbances = new Disturbances()
    if (fault) disturbances.begin(...fault)(fault[0] + 1_000)
    const processes = [killed(20_500, 'a'), second as never]
    const violation = findWronglyLostCall([CALL], { processes, disturbances })
    t.match(String(violation), isAccepted ? /^undefined$/ : /has failed after 1 crashes/, name)
  }
})

t.test('a call may not blame an owner that has survived', async (t) => {
  const processes = [killed(20_500, 'a'), killed(), killed(21_000, 'c')]
  const violation = findWronglyLostCall([CALL], { processes, disturbances: new Disturbances() })
  t.match(violation, /has blamed an owner that did not crash/)
})

t.test('the workload tells a lost call from other failures', async (t) => {
  const clock = { now: 5 }
  const workload = new Workload(clock)
  const fail = (message: string) => async (): Promise<never> => {
    await Promise.resolve()
    clock.now = 9
    throw new GyreError('CALL_LOST', message)
  }
  const stub = { append: fail('another reason'), swap: fail('two owners') }
  await workload.writeAll({ get: () => stub } as never)
  t.same(workload.lostCalls, [{ error: 'GyreError: two owners', fromMs: 5, untilMs: 9 }])
  t.equal(workload.failures.length, 4)
  t.equal(workload.otherFailure, 'GyreError: another reason')
})
