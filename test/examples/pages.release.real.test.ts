import { existsSync } from 'node:fs'
import { chromium, type Page } from 'playwright-core'
import t, { type Test } from 'tap'
import { startExample, stopExample, type ExampleProcess } from '../support/example-process.js'

// Opens the web pages of the examples in a browser.

const CHROMIUM = '/usr/bin/chromium'
const skip = existsSync(CHROMIUM) ? false : 'needs Debian’s chromium'

async function startTwo(t: Test, file: string): Promise<[ExampleProcess, ExampleProcess]> {
  const north = await startExample(file, ['--id', 'north', '--profile', 'local'])
  t.teardown(() => stopExample(north, 'SIGKILL'))
  const seed = ['--seed', north.ready.endpoint]
  const south = await startExample(file, ['--id', 'south', '--profile', 'local', ...seed])
  t.teardown(() => stopExample(south, 'SIGKILL'))
  return [north, south]
}

t.test('The web pages of the examples', { skip }, async (t) => {
  const browser = await chromium.launch({ executablePath: CHROMIUM, args: ['--no-sandbox'] })
  t.teardown(() => browser.close())
  const open = async ({ ready }: ExampleProcess, hash = ''): Promise<Page> => {
    const page = await browser.newPage({ viewport: { width: 360, height: 800 } })
    page.on('pageerror', ({ message }) => t.fail(message))
    await page.goto(`http://127.0.0.1:${ready.port}/${hash}`)
    return page
  }
  const fits = async (page: Page): Promise<void> => {
    t.equal(await page.evaluate('document.documentElement.scrollWidth'), 360)
  }

  await t.test(
    'presence: the users of a crashed process disappear from the other pages',
    async (t) => {
      const [north, south] = await startTwo(t, 'presence/server.js')
      const ann = await open(north, '#Ann')
      const bob = await open(south, '#Bob')
      await ann.getByText('2 online. You are connected to north').waitFor()
      await ann.getByText('Bob on south').waitFor()
      await fits(ann)
      await ann.getByLabel('Your name').fill('Anna')
      await ann.getByLabel('Your name').press('Enter')
      await bob.getByText('Anna on north').waitFor()
      await stopExample(south, 'SIGKILL')
      await ann.getByText('1 online. You are connected to north').waitFor()
      await bob.getByText('Connecting…').waitFor()
    },
  )

  await t.test(
    'prices: each price is loaded once, whichever process receives the request',
    async (t) => {
      const both = await startTwo(t, 'prices/server.js')
      for (const one of both) {
        const page = await open(one)
        await page.getByText('Served by').waitFor()
        await fits(page)
      }
      const { port } = both[0].ready
      const answer = await fetch(`http://127.0.0.1:${port}/price?thing=tea`)
      const { asked } = (await answer.json()) as { readonly asked: Record<string, number> }
      const loads = Object.values(asked).reduce((sum, count) => sum + count, 0)
      t.equal(loads, 10, 'each of the ten prices is loaded once')
    },
  )

  await t.test('chat: pages reconnect after a crash, and every message is kept once', async (t) => {
    const seed = ['--seed', `local:chat-pages-${process.pid}`]
    const users = await Promise.all(
      ['north', 'south', 'east'].map(async (id) => {
        const example = await startExample('chat/server.js', ['--id', id, ...seed])
        t.teardown(() => stopExample(example, 'SIGKILL'))
        return { id, example, page: await open(example, '#tea') }
      }),
    )
    const sent: string[] = []
    const say = async ({ id, page }: (typeof users)[number]): Promise<void> => {
      const text = `<b>message ${sent.length + 1}</b> via ${id}`
      sent.push(text)
      await page.getByLabel('Message').fill(text)
      await page.getByLabel('Message').press('Enter')
    }
    const historyOf = async (page: Page): Promise<string[]> => {
      const acknowledged = page.locator('li:not(.pending)')
      await acknowledged.nth(sent.length - 1).waitFor()
      return acknowledged.allTextContents()
    }
    for (const user of users) await say(user)
    const before = await historyOf(users[0].page)
    const status = await users[0].page.getByText('Connected').textContent()
    const owner = users.find(({ id }) => status?.includes(id))!
    const [ann, bob] = users.filter((user) => user !== owner)
    // Messages are in flight during the crash, and are typed while the pages are disconnected.
    await Promise.all([say(ann), say(bob), stopExample(owner.example, 'SIGKILL')])
    for (const user of [ann, bob, ann]) await say(user)
    await ann.page.getByText(new RegExp(`Connected.*(${ann.id}|${bob.id})`)).waitFor()
    const history = await historyOf(ann.page)
    t.same(history.slice(0, before.length), before)
    t.same(history.toSorted(), sent.toSorted())
    t.same(await historyOf(bob.page), history)
    t.same(
      await historyOf(await open(bob.example, '#tea')),
      history,
      'a new page receives the same history',
    )
    await fits(bob.page)

    const added = Array.from({ length: 100 }, (_, index) => `filler ${index}`)
    await bob.page.evaluate(`for (const text of ${JSON.stringify(added)}) {
      document.querySelector('input').value = text
      document.querySelector('form').requestSubmit()
    }`)
    sent.push(...added)
    await historyOf(bob.page)
    const late = await open(bob.example, '#tea')
    await late.getByRole('button', { name: 'Show earlier messages' }).click()
    t.same(await historyOf(late), [...history, ...added], 'earlier messages can be loaded')
  })
})
