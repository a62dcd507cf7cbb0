import { execFileSync, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { type ClusterOptions, joinCluster } from 'gyre'
import { Entity, entities, memoryStore } from 'gyre/entities'
import { until } from '../../support/until.js'

const PRINT_HOST = `const cluster = await (await import('gyre')).joinCluster()
  process.stdout.write(cluster.self.host)
  await cluster.close()`
const canUnshare =
  spawnSync('unshare', ['--uts', '--mount', '--pid', '--fork', 'true']).status === 0

async function start(t: Test, options?: ClusterOptions) {
  const cluster = await joinCluster(options)
  t.teardown(() => cluster.close())
  return cluster
}

/** Returns the default host of a process in new namespaces, after a shell command has run there. */
function hostInContainer(setUp: string): string {
  const script = `${setUp} && exec "$0" --input-type=module --eval "$1"`
  const args = ['--uts', '--mount', '--pid', '--fork', 'sh', '-c', script]
  return execFileSync('unshare', [...args, process.execPath, PRINT_HOST], { encoding: 'utf8' })
}

t.test('the members of a machine share a host, unless their options differ', async (t) => {
  const options = [{}, { host: undefined }, { host: 'mine' }, { zone: 'a' }, { zone: 'b' }]
  const members = await Promise.all(options.map((one) => start(t, one)))
  const [first, second, named, inA, inB] = members.map(({ self }) => self.host)
  t.match(first, /^[0-9a-f]{10}$/)
  t.same([second, named], [first, 'mine'])
  t.not(inA, inB, 'clones of a machine in two zones are two machines')
})

t.test(
  'the boot id identifies the machine of a container, and its host name does not',
  { skip: !canUnshare && 'cannot create namespaces' },
  async (t) => {
    const { host } = (await start(t)).self
    t.equal(hostInContainer('hostname container'), host)
    const file = join(t.testdir({ id: 'another boot id' }), 'id')
    t.not(hostInContainer(`mount --bind '${file}' /proc/sys/kernel/random/boot_id`), host)
  },
)

t.test('a memory store on a single machine keeps its balance and its backups', async (t) => {
  class Counter extends Entity {
    state = 0
    add(): number {
      return ++this.state
    }
  }
  const first = await start(t, { id: 'a' })
  const seeds = [first.self.endpoint]
  const members = [first, await start(t, { id: 'b', seeds }), await start(t, { id: 'c', seeds })]
  const types = members.map((member) => {
    member.on('fault', () => {})
    return entities(member, 'counters', Counter, { store: memoryStore(), ring: { slots: 64 } })
  })
  const keys = Array.from({ length: 100 }, (_, index) => `k${index}`)
  const addAll = async () => [
    ...new Set(await Promise.all(keys.map((key) => types[0].get(key).add()))),
  ]
  await until(() => types.every(({ ring }) => ring.owned.length >= 10))
  await until(() => members.every((member) => member.readiness().ready))
  t.same(await addAll(), [1])
  await until(() => members.every((member) => member.status().troubles.length === 0))
  const loads = types.map(({ ring }) => ring.owned.length)
  t.ok(Math.max(...loads) <= 32, `the members own ${loads.join(', ')} of 64 slots`)
  await members[2].close()
  t.same(await addAll(), [2])
})
