import t, { type Test } from 'tap'
import { rounds } from '../../support/rounds.js'
import { isSoak } from '../../support/soak.js'
import { runDevices, runReports } from './entity-services.js'
import { WORKLOADS } from './loaded-ring.js'
import { type Defect, type Service, randomOf, runService } from './service.js'

const MIXTURES = rounds(40, 1)
const STEADY = Object.keys(WORKLOADS) as Service['workload'][]
const HEALTHY: Service = { members: 4, workload: 'equal keys', rate: 24, utilisation: 0.7 }

type Run = (balance: boolean, seed: number) => Promise<number>

const workOf = (service: Service): Run => {
  return (balance, seed) => runService(service, balance, seed)
}

/** Runs a workload without and with `balance`, and compares the work that got done. */
async function compare(t: Test, run: Run, seed: number, least: number): Promise<number[]> {
  const [plain, balanced] = [await run(false, seed), await run(true, seed)]
  const figures = `seed ${seed}: ${plain.toFixed(1)} without balance, and ${balanced.toFixed(1)} with it`
  t.ok(plain > 0 && balanced >= least * plain, figures)
  return [plain, balanced]
}

function check(title: string, run: Run, least = 0.95): void {
  t.test(title, async (t) => void (await compare(t, run, 1, least)))
}

function mixtureOf(seed: number): Service {
  const random = randomOf(1_000 + seed)
  const pick = <T>(choices: readonly T[]): T => choices[Math.floor(random() * choices.length)]
  const members = pick([4, 5, 6])
  const defects = [1, 2].slice(0, pick([1, 1, 2])).map((member) => {
    const kind = pick<Defect>(['throws', 'throws', 'hangs', 'slow', 'slow', 'cold'])
    return { member, kind, fromMs: pick([0, 30_000, 90_000]) }
  })
  const [reportsCost, isAwaited] = [random() < 0.5, random() < 0.5]
  return {
    members,
    workload: pick(STEADY),
    rate: 8 * members,
    utilisation: pick([0.3, 0.6, 0.8]),
    reportsCost,
    isAwaited,
    batchMs: isAwaited ? undefined : pick([undefined, 30_000, 60_000]),
    feeds: reportsCost ? 0 : pick([0, 60]),
    defects,
  }
}

const defects = [{ member: 3, kind: 'throws', fromMs: 20_000 }] as const
const devices = rounds(200, 80)

check(
  'a member that throws before it reports a cost attracts no requests',
  workOf({ ...HEALTHY, utilisation: 0.1, reportsCost: true, defects }),
)
check(
  'a member whose workers return attracts no keys',
  workOf({ ...HEALTHY, rate: 0, feeds: 200, defects }),
)
check('a slow host attracts no clients that await their calls', (...of) =>
  runDevices({ devices, defect: 'slow', reportsCost: false }, ...of),
)
check('long tasks finish beside periodic batches', (...of) => runReports(rounds(60, 24), ...of))

if (isSoak) {
  check(
    'a slow host that reports its time gives away its clients',
    (...of) => runDevices({ devices, defect: 'slow', reportsCost: true }, ...of),
    1.2,
  )
  check('a host whose methods throw attracts no entities', (...of) =>
    runDevices({ devices: 30, defect: 'throws', reportsCost: true }, ...of),
  )
  for (const workload of STEADY) {
    const reportsCost = 'hasSlowMember' in WORKLOADS[workload]
    check(`${workload} gets as much done`, workOf({ ...HEALTHY, workload, reportsCost }))
  }
}

t.test('mixtures with slow, failing and cold members get as much done', async (t) => {
  let [plain, balanced] = [0, 0]
  for (let seed = 1; seed <= MIXTURES; seed++) {
    t.comment(JSON.stringify(mixtureOf(seed)))
    const pair = await compare(t, workOf(mixtureOf(seed)), seed, 0.8)
    plain += pair[0]
    balanced += pair[1]
    if (seed % 20 > 0 && seed < MIXTURES) continue
    t.ok(
      balanced >= 0.95 * plain,
      `up to seed ${seed}, the sum is ${balanced / plain} times as high`,
    )
    plain = balanced = 0
  }
})
