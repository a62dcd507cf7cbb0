import { fork } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { Entity, entities } from '../../../lib/entities/index.js'
import { joinCluster } from '../../../lib/index.js'
import '../../support/children.js'

const HOST = fileURLToPath(new URL('../stores/memory/small-host.js', import.meta.url))
const HEAP_MIB = 128
const [DOCUMENTS, LENGTH, READS] = [10, 500_000, 1_500]
/** The caller blocks its event loop for this long with each result, until the burst has lasted `SLOW_MS`. */
const [WORK_MS, SLOW_MS] = [200, 10_000]

/** A caller needs only the names of the methods in small-host.js. */
class Doc extends Entity {
  state = ''
  put(_length: number, _character: string): void {}
  read(): string {
    return ''
  }
}

t.setTimeout(180_000)
t.test('a slow caller reads 750 MB from two hosts with heaps of 128 MiB', async (t) => {
  const cluster = await joinCluster({ bind: '127.0.0.1:0' })
  const docs = entities(cluster, 'docs', Doc, { host: false, timeoutMs: 120_000 })
  const options = { cwd: t.testdir(), execArgv: [`--max-old-space-size=${HEAP_MIB}`] }
  const hosts = ['a', 'b'].map((id) => fork(HOST, [id, cluster.self.endpoint], options))
  t.teardown(async () => {
    for (const host of hosts) host.kill('SIGKILL')
    await cluster.close()
  })
  await Promise.all(hosts.map((host) => once(host, 'message')))
  for (let key = 0; key < DOCUMENTS; key++) await docs.get(`${key}`).put(LENGTH, 'x')
  const problems = new Set<string>()
  for (const host of hosts)
    host.on('message', (report: any) =>
      report.problems.forEach((code: string) => problems.add(code)),
    )

  const cell = new Int32Array(new SharedArrayBuffer(4))
  const slowUntil = Date.now() + SLOW_MS
  const read = async (_: unknown, index: number): Promise<boolean> => {
    const { length } = await docs.get(`${index % DOCUMENTS}`).read()
    if (Date.now() > slowUntil) return length === LENGTH
    for (const host of hosts) if (host.connected) host.send('report', () => {})
    Atomics.wait(cell, 0, 0, WORK_MS)
    return length === LENGTH
  }
  const results = await Promise.all(Array.from({ length: READS }, read))
  t.equal(results.filter(Boolean).length, READS)
  t.ok(
    hosts.every(({ connected }) => connected),
    'both hosts have survived',
  )
  t.notOk(problems.has('MEMORY_FULL'))
})
