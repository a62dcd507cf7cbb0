import t from 'tap'
import { MAX_BATCH_LENGTH } from '../../../lib/entities/backups/backup-service.js'
import { runOperation } from '../../../lib/entities/backups/index.js'
import { PageLoader } from '../../../lib/entities/operations/page-loader.js'
import { withMembers } from '../members.js'
import { Job, Site, keysOf } from '../../support/failing-jobs.js'

/** The database's link carries 100 Mbit/s. */
const BYTES_PER_MS = 12_500
const KEYS = Array.from({ length: 400 }, (_, n) => `job-${n}`)

t.test('listings and exports read large entities about once, over a slow link', (t) => {
  return withMembers(1, async (members, world) => {
    const [jobs] = await members.open('jobs', Job, { env: new Site() })
    await jobs.get(KEYS[0]).submit()
    await world.sleep(1_000)
    const row = (await members.row('jobs', KEYS[0]))!
    const data = row.data.replace('"ends":', `"text":"${'x'.repeat(400_000)}",$&`)
    for (const key of KEYS.slice(1)) await members.put('jobs', key, data, row.wakeAt)
    let [loads, freeAt] = [0, 0]
    members.intercept.load = async (real) => {
      loads++
      freeAt = Math.max(freeAt, world.now) + data.length / BYTES_PER_MS
      await world.sleep(freeAt - world.now)
      return real()
    }
    const check = (name: string, count: number): void => {
      t.equal(count, KEYS.length, name)
      t.ok(loads < 1.3 * count, `${loads} loads`)
      loads = 0
    }

    const listed: string[] = []
    for await (const key of jobs.keys()) listed.push(key)
    check('keys', listed.length)
    check('tasks', (await keysOf(jobs.tasks.list())).length)
    let [exported, cursor] = [0, undefined]
    do {
      const page: any = await runOperation(members.clusters[0], 'jobs', 'read', {
        cursor,
        format: 2,
      })
      exported += page.entities.length
      cursor = page.cursor
    } while (cursor !== undefined)
    check('export', exported)
  })
})

t.test('an export fills its pages with entities of a few kilobytes', (t) => {
  return withMembers(1, async (members, world) => {
    const [jobs] = await members.open('jobs', Job, { env: new Site() })
    await jobs.get(KEYS[0]).submit()
    await world.sleep(1_000)
    const row = (await members.row('jobs', KEYS[0]))!
    const data = row.data.replace('"ends":', `"text":"${'x'.repeat(4_200)}",$&`)
    for (const key of KEYS) await members.put('jobs', key, data, row.wakeAt)
    const page: any = await runOperation(members.clusters[0], 'jobs', 'read', { format: 2 })
    t.ok(page.entities.length * data.length > 0.85 * MAX_BATCH_LENGTH, `${page.entities.length}`)
  })
})

t.test(
  'a page ends if the store ignores its limit, and grows again after large records',
  async (t) => {
    let data = 'x'.repeat(2 ** 20)
    const loader = new PageLoader({ load: async () => ({ etag: '', data }) })
    const limits: number[] = []
    const list = async (limit: number) => (limits.push(limit), { keys: KEYS })
    for (let page = 0; page < 3; page++) {
      t.same((await loader.load(list, (key) => [key])).items, KEYS)
      data = 'x'
    }
    t.same(limits, [512, 32, 3, 512])
  },
)
