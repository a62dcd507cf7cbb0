import { simulate } from 'gyre/sim'
import t from 'tap'
import { definitionsOf, printed } from './blocks.js'
import { SavedPage } from './saved-page.js'

// Runs the delayed job of docs/choosing.md.

t.test('a delayed job runs once at its time, although its owner has crashed', async (t) => {
  const [imports, ...body] = definitionsOf(printed('docs/choosing.md', 'DelayedMail')).split('\n')
  const page = new SavedPage(t.testdir(), 'docs/choosing.md')
  const source = `export function open(cluster, store, sendMail) {${body.join('\n')}\nreturn delayed}`
  page.save('delayed.js', `${imports}\n${source}`)
  const { open } = await page.load('delayed.js')
  await simulate({ nodes: 3, seed: 1 }, async (world) => {
    const sent = []
    const all: any[] = (await world.joinAll()).map((cluster, index) => {
      const node = world.node(index)
      return node.run(() => open(cluster, node.store.entities, (mail) => sent.push(mail)))
    })
    await Promise.all(all.map(({ ring }) => ring.settled()))
    const owner = all.findIndex(({ ring }) => ring.owns('ann'))
    const delayed = all[(owner + 1) % 3]
    await delayed.get('ann').sendAt(Date.now() + 10_000, 'replaced')
    await delayed.get('ann').sendAt(Date.now() + 30_000, 'welcome')
    await delayed.get('bob').sendAt(Date.now() + 10_000, 'cancelled')
    await delayed.get('bob').cancel()
    world.kill(owner)
    await world.sleep(29_000)
    t.same(sent, [])
    await world.sleep(30_000)
    t.same(sent, ['welcome'])
    t.same(await Array.fromAsync(delayed.keys()), [])
  })
})
