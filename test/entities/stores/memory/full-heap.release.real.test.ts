import { type ChildProcess, fork } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import t, { type Test } from 'tap'
import { backupServiceOf } from '../../../../lib/entities/backups/index.js'
import { Entity, entities } from '../../../../lib/entities/index.js'
import { joinCluster } from '../../../../lib/index.js'
import '../../../support/children.js'
import { isSoak } from '../../../support/soak.js'
import { until } from '../../../support/until.js'

// Three real processes with small heaps host the entities, and this process only calls them. The release
// check runs the first case, and `npm run test:soak -- full-heap` runs all of them.

const HOST = fileURLToPath(new URL('./small-host.js', import.meta.url))
const HEAP_MIB = isSoak ? 128 : 64
const HEAP_BYTES = HEAP_MIB * 2 ** 20

/** A caller needs only the names of the methods in small-host.js. */
class Doc extends Entity {
  state = ''
  put(_length: number, _character: string): void {}
  append(_length: number, _character: string): void {}
  post(_length: number, _character: string): void {}
  size(): number | void {}
}

interface Report {
  readonly heapBytes: number
  readonly memoryBytes: number
  readonly slotsWithoutBackup: number
  readonly isReady: boolean
  readonly problems: readonly string[]
}

/** Rejects if the process has died, which it does if its heap is exhausted. */
function reportOf(host: ChildProcess, command?: string): Promise<Report> {
  return new Promise((resolve, reject) => {
    const fail = (): void => reject(new Error('a host has died'))
    host.once('disconnect', fail).once('message', (report: Report) => {
      host.off('disconnect', fail)
      resolve(report)
    })
    if (command !== undefined) host.send(command, (error) => error && fail())
  })
}

async function start(t: Test) {
  const cluster = await joinCluster({ bind: '127.0.0.1:0' })
  const docs = entities(cluster, 'docs', Doc, { host: false, timeoutMs: 120_000 })
  // A process that runs out of memory may leave a core file in its working directory.
  const options = {
    cwd: t.testdir(),
    execArgv: ['--expose-gc', `--max-old-space-size=${HEAP_MIB}`],
  }
  const hosts: ChildProcess[] = []
  let started = 0
  const startHost = async (index: number): Promise<void> => {
    hosts[index] = fork(HOST, [`host-${started++}`, cluster.self.endpoint], options)
    await reportOf(hosts[index])
  }
  const all = (command = 'report') => Promise.all(hosts.map((host) => reportOf(host, command)))
  const isProtected = async (): Promise<boolean> => {
    return (await all()).every((one) => one.isReady && one.slotsWithoutBackup === 0)
  }
  t.teardown(async () => {
    for (const host of hosts) host.kill('SIGKILL')
    await cluster.close()
  })
  await Promise.all([0, 1, 2].map(startHost))
  await docs.ring.settled()
  await until(isProtected)
  let created = 0
  /** Adds about a fortieth of a heap. Resolves with the errors. */
  const grow = async (length: number, write: (key: string) => Promise<unknown>) => {
    const errors: Error[] = []
    const end = created + Math.ceil(HEAP_BYTES / 40 / (length + 400))
    const writer = async (): Promise<void> => {
      while (created < end && errors.length === 0)
        await write(`k${created++}`).catch((one) => errors.push(one))
    }
    await Promise.all(Array.from({ length: 50 }, writer))
    return errors
  }
  return { cluster, docs, hosts, all, grow, startHost, isProtected, count: () => created }
}

const CASES = [
  ['put', 20_000, '.'],
  ['put', 200, '.'],
  ['put', 2_000, '.'],
  ['put', 90_000, '.'],
  ['put', 500_000, '.'],
  ['put', 10_000, '€'],
  ['append', 20_000, '.'],
  ['post', 20_000, '.'],
  ['import', 20_000, '.'],
] as const

for (const [way, length, character] of CASES.slice(0, isSoak ? undefined : 1)) {
  const title = `growth through ${way} of ${length} × "${character}" ends in a warning and then in BUSY`
  t.test(title, { timeout: 400_000 }, async (t) => {
    const { cluster, docs, all, grow } = await start(t)
    const write = (key: string): Promise<unknown> => {
      if (way !== 'import')
        return docs.get(way === 'append' ? key.slice(0, 3) : key)[way](length, character)
      const data = `{"format":1,"version":1,"receipts":[],"state":"${key.padEnd(length, '.')}"}`
      return backupServiceOf(cluster, 'docs').write({ entities: [{ key, data }], mode: 'create' })
    }
    const empty = await all('collect')
    let [errors, wasWarned] = [[] as Error[], false]
    while (errors.length === 0) {
      wasWarned ||= (await all()).some(({ problems }) => problems.includes('MEMORY_LOW'))
      errors = await grow(length, write)
    }
    t.ok(wasWarned)
    for (const error of errors) t.match(error, { code: 'BUSY', message: /memory store.* is full/ })
    const full = await all('collect')
    const fullest = Math.max(...full.map(({ heapBytes }) => heapBytes)) / HEAP_BYTES
    const ratio = full[0].memoryBytes / (full[0].heapBytes - empty[0].heapBytes)
    t.comment(
      `refused at ${fullest.toFixed(3)} of the heap; charged ${ratio.toFixed(3)} of the growth`,
    )
    // Only two such rows fit into one of V8's pages, and the rest of the page is lost.
    t.ok(fullest > (length === 90_000 ? 0.6 : 0.75), 'the store has not refused early')
  })
}

// The release check fails if a test is skipped, so only the soak declares this test.
if (isSoak) {
  t.test(
    'at 75 % of the heap, a rolling restart loses nothing',
    { timeout: 400_000 },
    async (t) => {
      const { docs, hosts, all, grow, startHost, isProtected, count } = await start(t)
      const isFilled = async (command?: string) => {
        return (await all(command)).some(({ heapBytes }) => heapBytes >= 0.75 * HEAP_BYTES)
      }
      while (!((await isFilled()) && (await isFilled('collect'))))
        t.same(await grow(20_000, (key) => docs.get(key).put(20_000, '.')), [])
      for (const index of hosts.keys()) {
        await reportOf(hosts[index], 'leave')
        hosts[index].kill('SIGKILL')
        await startHost(index)
        await until(async () => (await reportOf(hosts[index], 'report')).isReady)
      }
      await until(isProtected)
      let intact = 0
      for (let n = 0; n < count(); n++)
        intact += Number((await docs.get(`k${n}`).size()) === 20_000)
      t.equal(intact, count())
      t.comment(`${intact} entities are intact`)
    },
  )
}
