import { fork, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import '../../support/children.js'
import { freePort } from '../../support/free-port.js'

// CI runs this test with 64 slots. `npm run test:soak -- slow-acquire` runs it with 1,024.
const SLOTS = Number(process.argv[2] ?? 64)
const IDS = ['a', 'b', 'c']

interface Report {
  readonly problems: readonly string[]
  readonly acknowledged: number
  readonly states: Readonly<Record<number, { readonly origin: string; readonly count: number }>>
}

async function command(member: ChildProcess, name: string): Promise<Report> {
  member.send(name)
  const [report] = await once(member, 'message')
  return report
}

function originsOf(reports: readonly Report[]): Record<string, string> {
  const states = reports.flatMap((report) => Object.entries(report.states))
  return Object.fromEntries(states.map(([slot, { origin }]) => [slot, origin]))
}

t.setTimeout(600_000)
const title = `a rolling restart with ${SLOTS} slots and a slow acquire hook loses no state or request`
t.test(title, { timeout: 600_000 }, async (t) => {
  const addresses: string[] = []
  while (addresses.length < IDS.length) addresses.push(`127.0.0.1:${await freePort()}`)
  const start = async (id: string, index: number): Promise<ChildProcess> => {
    const args = [id, addresses[index], addresses.join(), String(SLOTS)]
    const member = fork('test/cluster/rings/slow-acquire-member.js', args, { execArgv: [] })
    t.teardown(() => member.kill('SIGKILL'))
    await once(member, 'message')
    return member
  }
  const members = await Promise.all(IDS.map(start))
  const all = (name: string): Promise<Report[]> => {
    return Promise.all(members.map((member) => command(member, name)))
  }
  const settle = async (): Promise<Report[]> => {
    for (;;) {
      const reports = await all('settle')
      const owned = reports.flatMap(({ states }) => Object.keys(states))
      if (owned.length === SLOTS && new Set(owned).size === SLOTS) return reports
      await sleep(100)
    }
  }
  await all('ready')
  const origins = originsOf(await settle())
  await all('forgetProblems')
  await all('start')

  const reports: Report[] = []
  for (const [index, id] of IDS.entries()) {
    // Let the member finish its in-flight requests before it leaves, as it would behind a load
    // balancer.
    await command(members[index], 'stop')
    reports.push(await command(members[index], 'leave'))
    members[index].disconnect()
    await once(members[index], 'exit')
    members[index] = await start(id, index)
    await command(members[index], 'start')
    await all('ready')
  }
  await all('stop')
  const last = await settle()
  reports.push(...last)

  t.same(reports.flatMap(({ problems }) => problems).slice(0, 10), [], 'no fault or failed request')
  const after = originsOf(last)
  const lost = Object.keys(origins).filter((slot) => after[slot] !== origins[slot])
  t.equal(lost.length, 0, 'no slot has lost its state')
  const acknowledged = reports.reduce((sum, report) => sum + report.acknowledged, 0)
  const counts = last.flatMap(({ states }) => Object.values(states).map(({ count }) => count))
  t.ok(acknowledged > 100, `${acknowledged} requests`)
  t.equal(
    counts.reduce((sum, count) => sum + count),
    acknowledged,
    'each request was counted once',
  )
})
