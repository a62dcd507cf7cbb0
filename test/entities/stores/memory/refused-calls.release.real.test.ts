import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { Entity, entities } from '../../../../lib/entities/index.js'
import { joinCluster } from '../../../../lib/index.js'
import '../../../support/children.js'
import { isSoak } from '../../../support/soak.js'
import { until } from '../../../support/until.js'

const HOST = fileURLToPath(new URL('./small-host.js', import.meta.url))
const [HEAP_MIB, FLOOD_MS] = isSoak ? [128, 120_000] : [64, 20_000]
const LENGTH = 200_000
const ENDINGS = ['write', 'throw', 'read']

/** A caller needs only the names of the methods in small-host.js. */
class Doc extends Entity {
  state = ''
  put(_length: number, _character: string): void {}
  after(_key: string, _ending: string): void {}
  size(): number | void {}
}

async function reportOf(host: ChildProcess): Promise<any> {
  host.send('report')
  return (await once(host, 'message'))[0]
}

t.setTimeout(FLOOD_MS + 180_000)
t.test(`refused calls do not exhaust full heaps of ${HEAP_MIB} MiB`, async (t) => {
  const cluster = await joinCluster({ bind: '127.0.0.1:0' })
  const docs = entities(cluster, 'docs', Doc, { host: false })
  // A process that runs out of memory may leave a core file in its working directory.
  const options = { cwd: t.testdir(), execArgv: [`--max-old-space-size=${HEAP_MIB}`] }
  const hosts = ['a', 'b', 'c'].map((id) => fork(HOST, [id, cluster.self.endpoint], options))
  t.teardown(async () => {
    for (const host of hosts) host.kill('SIGKILL')
    await cluster.close()
  })
  await Promise.all(hosts.map((host) => once(host, 'message')))
  await until(async () => {
    const reports = await Promise.all(hosts.map(reportOf))
    return reports.every((one) => one.isReady && one.slotsWithoutBackup === 0)
  })
  const stored: string[] = []
  for (let n = 0; n - stored.length < 50; n++) {
    const put = docs.get(`k${n}`).put(LENGTH, '.')
    await put.then(() => stored.push(`k${n}`), Boolean)
  }

  // The limit falls somewhat during the flood, because the log of failures and compiled code are not charged.
  const before = await Promise.all(hosts.map(reportOf))
  const endsAt = Date.now() + FLOOD_MS
  let [calls, refusals] = [0, 0]
  const flood = async (): Promise<void> => {
    while (Date.now() < endsAt) {
      // Long keys make the row of each receipt large, so that a slow machine would fill the heaps too.
      const key = `${calls++}`.padEnd(900, '-')
      const call = docs.get(key).after(`other-${key}`, ENDINGS[calls % ENDINGS.length])
      await call.catch(({ code }) => void (refusals += Number(code === 'BUSY')))
    }
  }
  await Promise.all(Array.from({ length: 50 }, flood))
  t.ok(refusals > calls / 3, `${refusals} of ${calls} calls were refused`)
  t.equal(hosts.filter(({ connected }) => connected).length, 3, 'all hosts have survived')
  for (const [at, { memoryBytes }] of (await Promise.all(hosts.map(reportOf))).entries()) {
    const share = memoryBytes / before[at].memoryLimitBytes
    t.ok(share <= 1.1, `a host uses ${share.toFixed(3)} of its earlier limit`)
  }
  // A host with a full heap can pause for long enough to leave a read in doubt. That read then waits for
  // room for its receipt until its deadline, whereas a new read needs no room.
  async function sizeOf(key: string): Promise<number | void> {
    try {
      return await docs.get(key).size()
    } catch (error) {
      if (!/may or may not have taken effect: .* is full/.test(error.message)) throw error
      return docs.get(key).size()
    }
  }
  let intact = 0
  for (const key of stored) intact += Number((await sizeOf(key)) === LENGTH)
  t.equal(intact, stored.length, `${intact} entities are intact`)
})
