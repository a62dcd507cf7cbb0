import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import '../support/children.js'
import { withoutNamespaces } from '../support/namespace.js'
import { startLan } from './faulty-member/lan.js'

// Confirms rows of bench/member-failures.js with real processes, because the simulator only
// models the latency of a LAN and a shortage of file descriptors.

const skip = withoutNamespaces()
const SERVICES = ['ring', 'http', 'memory']
const SHORTAGE = /^NO_STREAMS this member has run out of file descriptors/m
/** Unused connections close within this time. */
const IDLE_MS = 100_000

// The tests mostly wait, so they run at the same time.
t.jobs = 4

/** Packets are dropped on arrival, because a drop at the sender would make its system call fail. */
function dropLargePackets({ hosts: [faulty, ...healthy] }) {
  faulty.rules('iifname wire meta length > 1400 drop')
  for (const host of healthy) host.rules('ip saddr 10.79.0.1 meta length > 1400 drop')
}

t.test(
  'a member that drops large packets yields, and requests succeed again',
  { skip },
  async (t) => {
    const lan = await startLan(t, { nodes: 5, services: SERVICES })
    t.same(await lan.callFromAll(), ['ok'])
    dropLargePackets(lan)
    await lan.sendUntil(({ owned }) => owned === 0, 90_000)
    t.match((await lan.faulty('status')).problems, /^SLOW .*MTU/m)
    t.same(await lan.callFromAll(), ['ok'])
  },
)

t.test('five hosts of the memory store in three zones veto that yield', { skip }, async (t) => {
  const lan = await startLan(t, { nodes: 5, services: ['memory'], zones: 3 })
  t.same(await lan.callFromAll(), ['ok'])
  const before = await lan.faulty('status')
  dropLargePackets(lan)
  await lan.sendUntil(({ problems }) => /^SLOW .*MTU/m.test(problems), 90_000)
  t.notOk((await lan.callFromAll()).includes('ok'), 'the calls for its keys keep failing')
  t.equal((await lan.faulty('status')).owned, before.owned)
})

t.test(
  'a member without descriptors names the cause, and withdraws after 60 s',
  { skip },
  async (t) => {
    const lan = await startLan(t, { nodes: 5, services: SERVICES })
    const before = await lan.faulty('status')
    const startedAt = performance.now()
    await lan.faulty('startLeak')
    await lan.sendUntil(({ owned }) => owned < before.owned, 240_000)
    t.ok(performance.now() - startedAt >= 60_000, 'no slot has moved earlier')
    await lan.sendUntil(({ owned }) => owned === 0, 60_000)
    t.match((await lan.faulty('status')).problems, SHORTAGE)
    t.same(await lan.callFromAll(), ['ok'])

    await lan.faulty('stopLeak')
    await lan.untilAll(({ problems }) => {
      if (/open its port/.test(problems)) t.fail(`a status blames a port: ${problems}`)
      return !SHORTAGE.test(problems)
    })
    await lan.untilHealthy()
    t.same(await lan.callFromAll(), ['ok'])
  },
)

t.test('a shortage of 30 s on an idle cluster loses no carried state', { skip }, async (t) => {
  const lan = await startLan(t, { nodes: 3, services: ['carry'] })
  const add = () => lan.healthy[0]('callAll', lan.keys)
  const acquisitions = async () => (await lan.statuses()).map((status) => status.acquisitions)
  t.same(await add(), [1])
  await sleep(IDLE_MS)
  const before = await acquisitions()
  await lan.faulty('startLeak')
  await sleep(30_000)
  t.match((await lan.faulty('status')).problems, SHORTAGE)
  await lan.faulty('stopLeak')
  await lan.untilHealthy()
  t.same(await add(), [2])
  t.same(await acquisitions(), before, 'no slot has moved')
})
