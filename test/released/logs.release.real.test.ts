import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { loadBuild } from '../../bench/entities/build.js'
import { SharedStore } from '../support/accounts.js'
import { until } from '../support/until.js'
import { built, hasLogs, nameOf, RELEASES_WITH_ENTITIES } from './releases.js'

// Rolls back from the current build to each release that has entities but no logs, and then updates again.

const ENTRIES = Array.from({ length: 40 }, (_, index) => `${index}`.padEnd(9_000))

async function start(t: Test, folder: string, store: object) {
  const gyre = await loadBuild(folder)
  class Room extends gyre.Entity {
    state = { topic: '' }
    history = gyre.EntityLog && new gyre.EntityLog(this, 'history')
    rename(topic: string): string {
      const previous = this.state.topic
      this.state.topic = topic
      return previous
    }
    say(entries: string[]): void {
      for (const entry of entries) this.history.append(entry)
    }
    async list(): Promise<string[]> {
      return (await this.history.read()).map(({ value }: { value: string }) => value)
    }
  }
  const cluster = await gyre.joinCluster({ bind: '127.0.0.1:0' })
  t.teardown(() => cluster.close())
  const rooms = gyre.entities(cluster, 'rooms', Room, {
    store,
    timeoutMs: gyre.EntityLog ? undefined : 3_000,
    ring: { slots: 4 },
  })
  await until(() => cluster.readiness().ready && rooms.ring.owned.length > 0)
  return { gyre, cluster, rooms }
}

for (const commit of RELEASES_WITH_ENTITIES.filter((one) => !hasLogs(one))) {
  t.test(
    `${nameOf(commit)} rejects only records with logs, and keeps the store intact`,
    async (t) => {
      const folder = t.testdir()
      const [plain, all, rolledBack] = ['plain', 'all', 'old'].map((name) => join(folder, name))
      const store = new SharedStore()
      const now = await start(t, process.cwd(), store)
      await now.rooms.get('plain').rename('tea')
      await now.gyre.exportEntities(now.cluster, 'rooms', plain)
      await now.rooms.get('logged').say(ENTRIES)
      await until(async () => (await now.rooms.inspect('logged')).logs[0].pages === ENTRIES.length)
      await now.gyre.exportEntities(now.cluster, 'rooms', all)

      await now.cluster.leave()
      const old = await start(t, built(commit), store)
      await until(() => old.rooms.ring.owned.length === 4)
      await t.rejects(old.rooms.get('logged').rename('lost'), /the record has format 2/)
      t.match(await old.gyre.importEntities(old.cluster, plain), [{ imported: 1 }])
      await t.rejects(old.gyre.importEntities(old.cluster, all), /it has format version 2/)
      t.equal(await old.rooms.get('plain').rename('coffee'), 'tea')
      await old.gyre.exportEntities(old.cluster, 'rooms', rolledBack)
      const lines = readFileSync(rolledBack, 'utf8').trim().split('\n').slice(1, -1)
      const keys = lines.map((line) => JSON.parse(line).key)
      t.same(keys.toSorted(), ['logged', 'plain'], 'the release lists no page')

      await old.cluster.leave()
      const again = await start(t, process.cwd(), store)
      t.same(await again.rooms.get('logged').list(), ENTRIES)
      const incomplete = again.gyre.importEntities(again.cluster, rolledBack)
      await t.rejects(incomplete, /a page of the log "history" of "logged" is missing/)
    },
  )
}
