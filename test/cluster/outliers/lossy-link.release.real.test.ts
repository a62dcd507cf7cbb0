import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { NetworkNamespace, withoutNamespaces } from '../../support/namespace.js'
import { until } from '../../support/until.js'

const OPTIONS = { skip: withoutNamespaces(), timeout: 480_000 }
const LOSS = { fault: '80 % loss', match: 'numgen random mod 100 < 80', bytes: 1 }
const CASES = [
  { ...LOSS, thread: false },
  { ...LOSS, thread: true },
  {
    fault: 'a wrong MTU',
    match: 'meta length > 1450',
    bytes: 3_000,
    isTwoWay: true,
    thread: false,
  },
]
t.jobs = CASES.length
t.setTimeout(OPTIONS.timeout)

for (const { fault, match, bytes, isTwoWay, thread } of CASES) {
  // tap stores the output of a test in its options, so the tests must not share them.
  const options = { ...OPTIONS }
  t.test(`a member with ${fault} yields, and returns (thread: ${thread})`, options, async (t) => {
    const [healthy, lossy] = [new NetworkNamespace(t), new NetworkNamespace(t)]
    healthy.connect(lossy)
    healthy.run('ip', 'address', 'add', '10.9.0.1/24', 'dev', 'wire')
    lossy.run('ip', 'address', 'add', '10.9.0.2/24', 'dev', 'wire')
    const keys = randomBytes(32).toString('base64')
    function start({ name }, id, bind) {
      const settings = JSON.stringify({ id, bind, keys, thread, seeds: ['10.9.0.1:7000'] })
      const command = [process.execPath, 'test/cluster/outliers/member.js', settings, String(bytes)]
      const stdio = ['ignore', 'ignore', 'ignore', 'ipc']
      const child = spawn('ip', ['netns', 'exec', name, ...command], { stdio })
      t.teardown(() => child.kill('SIGKILL'))
      const reports = []
      child.on('message', (report) => reports.push(report))
      return reports
    }
    const peers = [0, 1, 2, 3].map((index) =>
      start(healthy, `peer-${index}`, `10.9.0.1:700${index}`),
    )
    const member = start(lossy, 'lossy', '10.9.0.2:7000')
    await until(() => [member, ...peers].every((reports) => reports.at(-1)?.slots > 0), 60_000)
    // A peer complains only after a series of successful probes.
    await sleep(30_000)

    const receivers = isTwoWay ? [healthy, lossy] : [healthy]
    for (const receiver of receivers) receiver.rules(`iifname "wire" ${match} drop`)
    const brokenAt = Date.now()
    const firstSighting = () => peers.flat().find(({ at, seesYield }) => at > brokenAt && seesYield)
    // The time depends on which packets are lost, so faults.slow.test.ts checks it with fixed seeds.
    await until(() => firstSighting() !== undefined, 120_000)
    const yieldedAt = firstSighting().at
    await sleep(45_000)

    for (const receiver of receivers) receiver.rules('')
    const repairedAt = Date.now()
    await until(() => member.at(-1).slots > 0 && !member.at(-1).seesYield, 150_000)
    t.comment(
      `yielded after ${yieldedAt - brokenAt} ms, returned after ${Date.now() - repairedAt} ms`,
    )
    await sleep(10_000)
    const calls = peers.flat().filter(({ at }) => at >= yieldedAt + 10_000)
    t.ok(calls.length > 500, `the peers have made ${calls.length} calls`)
    t.same(
      calls.filter(({ error }) => error),
      [],
    )
  })
}
