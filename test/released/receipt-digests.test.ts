import { randomBytes } from 'node:crypto'
import t from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { loadBuild } from '../../bench/entities/build.js'
import { SharedStore } from '../support/accounts.js'
import { until } from '../support/until.js'
import { built, nameOf, PREVIOUS_RELEASE } from './releases.js'

const READERS = ['ann', 'bob', 'cat', 'dan']

t.test(`${nameOf(PREVIOUS_RELEASE)} serves a record whose receipts have digests`, async (t) => {
  const store = new SharedStore()
  let reads = 0
  const start = async (folder: string) => {
    const gyre = await loadBuild(folder)
    class Page extends gyre.Entity {
      state = 0
      add(): number {
        return ++this.state
      }
      text(): string {
        return 'x'.repeat(400_000)
      }
      async render(): Promise<void> {
        await pages.get('shared').text()
        reads++
        await until(() => reads === READERS.length)
      }
    }
    const keys = [randomBytes(32).toString('base64')]
    const cluster = await gyre.joinCluster({ bind: '127.0.0.1:0', keys })
    t.teardown(() => cluster.close())
    const pages = gyre.entities(cluster, 'pages', Page, { store, ring: { slots: 4 } })
    return { cluster, pages }
  }
  const countDigests = (): number => {
    const { receipts } = JSON.parse(store.rows('pages').get('shared')!.data)
    return receipts.flatMap((entry: any) => entry[3]).filter((call: any) => call[4]).length
  }
  const writer = await start(process.cwd())
  await writer.pages.get('shared').add()
  await Promise.all(READERS.map((key) => writer.pages.get(key).render()))
  await writer.cluster.close()
  for (const [at, folder] of [built(PREVIOUS_RELEASE), process.cwd()].entries()) {
    t.equal(countDigests(), 2)
    const { cluster, pages } = await start(folder)
    t.equal(await pages.get('shared').add(), 2 + at)
    await cluster.close()
  }
})
