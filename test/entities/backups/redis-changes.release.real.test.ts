import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { Cluster as RedisCluster, Redis } from 'ioredis'
import t, { type Test } from 'tap'
import { redisStore } from '../../../lib/databases/redis/index.js'
import { run } from '../../../lib/cli/dispatch.js'
import {
  type EntityStore,
  entities,
  exportEntities,
  importEntities,
} from '../../../lib/entities/index.js'
import { FakeTerminal } from '../../cli/terminal.js'
import { SharedStore } from '../../support/accounts.js'
import { freePort } from '../../support/free-port.js'
import { cluster } from '../../support/real-cluster.js'
import { noRedis, startRedis } from '../../support/redis.js'
import { until } from '../../support/until.js'
import { Notebook, numbers } from '../logs/notebooks.js'
import { startAdminServer } from '../../support/admin-server.js'
import { Job, Site, keysOf } from '../../support/failing-jobs.js'

// Each Redis process orders a hash differently, so these tests change the process between two pages.

const HOST = '127.0.0.1'
const KEYS = numbers(0, 800)
  .map((n) => `key-${n}`)
  .toSorted()
const options = () => ({ skip: noRedis, timeout: 120_000 })
const ring = { slots: 16 }
t.setTimeout(600_000)

const startMembers = (t: Test, count: number) => {
  return cluster(t, count, { keys: [randomBytes(32).toString('base64')] })
}

async function startServer(t: Test, flags: string[] = []) {
  const port = await freePort()
  const server = await startRedis(port, flags)
  const client = new Redis(port, HOST).on('error', () => {})
  t.teardown(() => {
    client.disconnect()
    return server.stop()
  })
  return { port, server, client }
}

async function restart(t: Test) {
  const { server, client } = await startServer(t, [
    '--appendonly',
    'yes',
    '--appendfsync',
    'always',
  ])
  return { client: () => client, change: () => server.restart() }
}

async function switchover(t: Test) {
  let primary = await startServer(t, ['--repl-diskless-sync-delay', '0'])
  const replica = await startServer(t, ['--replicaof', HOST, String(primary.port)])
  await until(async () => (await primary.client.info('replication')).includes('state=online'))
  const change = async () => {
    await primary.client.call('FAILOVER')
    await until(async () => (await replica.client.role())[0] === 'master')
    primary = replica
  }
  return { client: () => primary.client, change }
}

async function shardMove(t: Test) {
  const startShard = async () => {
    const bus = String(await freePort())
    const shard = await startServer(t, ['--cluster-enabled', 'yes', '--cluster-port', bus])
    return { ...shard, bus, id: await shard.client.cluster('MYID') }
  }
  const [from, to] = [await startShard(), await startShard()]
  await from.client.call('CLUSTER', 'ADDSLOTSRANGE', 0, 16_383)
  await from.client.call('CLUSTER', 'MEET', HOST, to.port, to.bus)
  for (const shard of [from, to])
    await until(async () => (await shard.client.cluster('INFO')).includes('cluster_state:ok'))
  const client = new RedisCluster([{ host: HOST, port: from.port }]).on('error', () => {})
  t.teardown(() => client.disconnect())
  const change = async () => {
    const slot = await from.client.cluster('KEYSLOT', 'notes')
    await to.client.cluster('SETSLOT', slot, 'IMPORTING', from.id)
    await from.client.cluster('SETSLOT', slot, 'MIGRATING', to.id)
    const keys = await from.client.cluster('GETKEYSINSLOT', slot, 100)
    await from.client.call('MIGRATE', HOST, to.port, '', 0, 30_000, 'KEYS', ...keys)
    for (const shard of [to, from]) await shard.client.cluster('SETSLOT', slot, 'NODE', to.id)
  }
  return { client: () => client, change }
}

/** Starts two hosts. `beforePage` takes a function that runs once, before a listing is next continued. */
async function startHosts(
  t: Test,
  Class: any,
  client: () => Redis | RedisCluster,
  wrap = (store: EntityStore) => store,
) {
  const pending: (() => Promise<unknown>)[] = []
  const store = redisStore({
    // Some tests deny INFO.
    mayLoseWrites: true,
    async evaluate(script, keys, args) {
      if (script.includes('HSCAN') && args[0] !== '0') await pending.pop()?.()
      return client().eval(script, keys.length, ...keys, ...args)
    },
  })
  const members = await startMembers(t, 2)
  const types = members.map((member) => {
    member.on('fault', () => {})
    return entities<any>(member, 'notes', Class, { store: wrap(store), ring, env: new Site() })
  })
  await until(() => types.every((type) => type.ring.owned.length > 0))
  return { member: members[0], type: types[0], beforePage: pending.push.bind(pending) }
}

const CHANGES = { restart, switchover, 'move between shards': shardMove }
for (const [name, start] of Object.entries(CHANGES)) {
  t.test(`an export during a ${name} restores every entity with its log`, options(), async (t) => {
    const { client, change } = await start(t)
    const { member, type, beforePage } = await startHosts(t, Notebook, client)
    const logs = KEYS.map((_, at) => numbers(at, at + (at % 4 === 0 ? 7 : 1)))
    await Promise.all(KEYS.map((key, at) => type.get(key).fill(at, at + logs[at].length)))
    const file = join(t.testdir(), 'notes.jsonl')
    t.strictSame(await exportEntities(member, 'notes', file), { exported: KEYS.length })
    beforePage(change)
    const { exported, ...rest } = await exportEntities(member, 'notes', file, { overwrite: true })
    t.strictSame(rest, { hasRepeatedKeys: true })
    for (const overwrite of [false, true]) {
      const [target] = await startMembers(t, 1)
      const restored = entities(target, 'notes', Notebook, { store: new SharedStore(), ring })
      const [{ imported, skipped }] = await importEntities(target, file, { overwrite })
      t.same([imported, skipped], [exported, 0])
      t.equal(
        JSON.stringify(await Promise.all(KEYS.map((key) => restored.get(key).labels()))),
        JSON.stringify(logs),
      )
    }
  })
}

t.test('listings survive a restart, and fail if they cannot detect one', options(), async (t) => {
  const { client, change } = await restart(t)
  const { member, type, beforePage } = await startHosts(t, Job, client)
  await Promise.all(KEYS.map((key) => type.get(key).submit()))
  const listFailed = () => keysOf(type.tasks.list({ status: 'failed' }))
  await until(async () => (await listFailed()).length === KEYS.length)
  beforePage(change)
  t.equal(new Set(await listFailed()).size, KEYS.length, 'the tasks are complete')
  beforePage(change)
  const listed = new Set()
  for await (const key of type.keys()) listed.add(key)
  t.equal(listed.size, KEYS.length, 'the keys are complete')

  const folder = t.testdir()
  const { url, tokenFile } = await startAdminServer(t, member, folder)
  const exportTo = async (file: string) => {
    const terminal = new FakeTerminal()
    const args = ['export', 'notes', join(folder, file), '--member', url, '--token-file', tokenFile]
    const status = await run(['entities', ...args], terminal)
    return [status, terminal.lines.join(), terminal.errors.join()]
  }
  beforePage(change)
  t.match(await exportTo('a'), [0, /the count includes repeated keys/, /^$/])
  await client().call('ACL', 'SETUSER', 'default', '-info')
  t.match(await exportTo('b'), [1, /^$/, /was not written.*add \+info/])
  await t.rejects(listFailed(), { code: 'BAD_STORE', message: /add \+info/ })
})

const WRAPPERS: Record<string, (table: any, page: any) => Promise<any>> = {
  requests: (table, { cursor, limit }) => table.keys({ cursor, limit }),
  pages: (table, page) => table.keys(page).then(({ keys, cursor }: any) => ({ keys, cursor })),
}
for (const [name, keys] of Object.entries(WRAPPERS)) {
  t.test(`an export fails if a custom store drops fields of ${name}`, options(), async (t) => {
    const { client } = await startServer(t)
    const wrap = (store: EntityStore): EntityStore => ({
      open(context) {
        const table = store.open(context)
        return Object.assign(Object.create(table), { keys: (page: any) => keys(table, page) })
      },
    })
    const { member, type } = await startHosts(t, Notebook, () => client, wrap)
    await Promise.all(KEYS.map((key) => type.get(key).fill(0, 1)))
    const exported = exportEntities(member, 'notes', join(t.testdir(), 'notes.jsonl'))
    await t.rejects(exported, { code: 'BACKUP_FAILED', message: /custom store/ })
  })
}
