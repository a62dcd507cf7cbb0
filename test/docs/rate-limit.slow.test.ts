import { entities } from 'gyre/entities'
import { simulate } from 'gyre/sim'
import t from 'tap'
import { SavedPage } from './saved-page.js'

// Runs the rate limit of docs/guides/call-ids.md.

t.test(
  'the rate limit holds for each tenant, through steps of the clock and a crash',
  async (t) => {
    const page = new SavedPage(t.testdir(), 'docs/guides/call-ids.md')
    page.save('limit.js', page.fragment('class RateLimit'))
    const { RateLimit } = await page.load('limit.js')
    await simulate({ nodes: 3, seed: 1 }, async (world) => {
      const all: any[] = (await world.joinAll()).map((cluster, index) => {
        const node = world.node(index)
        return node.run(() =>
          entities(cluster, 'limits', RateLimit, { store: node.store.entities }),
        )
      })
      await Promise.all(all.map(({ ring }) => ring.settled()))
      const owner = all.findIndex(({ ring }) => ring.owns('acme'))
      const take = (tenant = 'acme') => all[(owner + 1) % 3].get(tenant).take()
      /** Sends 200 requests per second for two seconds, and checks how many may proceed. */
      const expectAllowed = async (expected: number, message: string) => {
        const results = []
        for (let sent = 0; sent < 400; sent++) {
          results.push(take())
          await world.sleep(5)
        }
        const allowed = (await Promise.all(results)).filter((waitMs) => waitMs === 0).length
        t.ok(Math.abs(allowed - expected) <= 2, `${message}: ${allowed}`)
      }
      await expectAllowed(200, 'a burst, and then the rate')
      await expectAllowed(100, 'the rate')
      t.equal(await take('other'), 0, 'another tenant is not affected')
      world.stepClock(owner, -120)
      await expectAllowed(100, 'a step back locks nobody out')
      world.stepClock(owner, 240)
      await expectAllowed(200, 'a step forward grants one burst')
      world.kill(owner)
      let waitMs = 0
      while (waitMs === 0) waitMs = await take()
      await expectAllowed(100, 'the next owner, whose clock is behind, locks nobody out')
      do waitMs = await take()
      while (waitMs === 0)
      await world.sleep(waitMs)
      t.equal(await take(), 0, 'the returned time is long enough')
      const keys = () => Array.fromAsync(all[(owner + 1) % 3].keys())
      t.ok((await keys()).includes('acme'))
      await world.sleep(200_000)
      t.same(await keys(), [], 'idle buckets are deleted')
    })
  },
)
