import { chmodSync, existsSync } from 'node:fs'
import { join } from 'node:path'
import { type Locator, chromium } from 'playwright-core'
import t from 'tap'
import { type RegisteredEntities, entities, memoryStore } from '../../lib/entities/index.js'
import { observe } from '../../lib/observe/index.js'
import { startAgent } from '../support/agent.js'
import { Order, outages } from '../support/orders.js'
import { cluster } from '../support/real-cluster.js'
import { saveScreenshot } from '../support/screenshot.js'
import { until } from '../support/until.js'

// An operator repairs entities with nothing but the status page. The members m0 and m1 host the type, and
// m2 has `host: false`. The page comes from an agent of the built package.

const CHROMIUM = '/usr/bin/chromium'
const TOKEN = 'a-token-of-some-length'
const KEY = 'order/113'
const skip = existsSync(CHROMIUM) ? false : 'needs Debian’s chromium'

t.test('repairs on the status page', { skip }, async (t) => {
  const tokenFile = join(t.testdir({ token: TOKEN }), 'token')
  chmodSync(tokenFile, 0o600)
  const members = await cluster(t, 3)
  const [, , orders] = members.map((member, index) => {
    const env = {} as { orders: RegisteredEntities<Order> }
    const options = {
      store: memoryStore(),
      env,
      host: index < 2,
      maxTasks: 2,
      version: 2,
      migrate: (state: unknown) => state,
    }
    member.on('fault', () => {})
    return (env.orders = entities(member, 'orders', Order, options))
  })
  const flags = ['--observe', '127.0.0.1:0', '--token-file', tokenFile]
  const { url } = await startAgent(t, 'admin', [...flags, '--seed', members[0].self.endpoint])
  const browser = await chromium.launch({ executablePath: CHROMIUM, args: ['--no-sandbox'] })
  t.teardown(() => browser.close())
  const page = await browser.newPage({ viewport: { width: 1_100, height: 900 }, locale: 'en-GB' })
  page.on('pageerror', (error) => void t.error(error))

  const view = page.getByRole('region', { name: 'Entities' })
  const details = page.getByRole('region', { name: 'Entity details' })
  const dialog = page.getByRole('dialog')
  const table = (name: string): Locator => view.getByRole('table', { name })
  const rowOf = (name: string, hasText: string): Locator =>
    table(name).getByRole('row').filter({ hasText })
  const click = (name: string, within: Locator = page.locator('body')): Promise<void> => {
    return within.getByRole('button', { name, exact: true }).click()
  }
  const confirm = async (): Promise<void> => {
    await dialog.locator('.confirm').click()
    await dialog.waitFor({ state: 'detached' })
    await details.getByText(': done.').waitFor()
  }
  const repair = (name: string, within?: Locator) => click(`${name}…`, within).then(confirm)
  const show = async (key: string): Promise<void> => {
    await view.getByLabel('Key or prefix').fill(key)
    await click('Show entity')
  }
  const signIn = async (): Promise<void> => {
    await view.getByLabel('admin token').fill(TOKEN)
    await page.keyboard.press('Enter')
  }
  const stateOf = async (key: string) => (await orders.inspect(key)).state as Order['state']
  const turnsGreen = (): Promise<void> => page.locator('.verdict.fine').waitFor()

  await t.test('a failing alarm among 200 entities is found and repaired', async (t) => {
    await Promise.all(Array.from({ length: 200 }, (_, i) => orders.get(`order/${i}`).add('tea')))
    await orders.get(KEY).note('created', 'address confirmed')
    outages.add('billing')
    await orders.get(KEY).bill()
    await page.goto(url)
    await click('Show the failing keys of orders')
    t.notMatch(await page.locator('.headline').textContent(), /failing\s*($|since .*\([0-4] s\))/)
    await signIn()
    await table('Failing keys').getByRole('button').click()
    t.match(await table('Errors').locator('summary').textContent(), /Order.alarm .*orders.ts:\d+/)
    t.match(await table('Log "history"').textContent(), '1"address confirmed"')
    await saveScreenshot(view, 'repairs-entity')

    await click('Delete the entity…')
    await saveScreenshot(dialog, 'repairs-confirmation')
    await page.keyboard.press('Enter')
    await dialog.waitFor({ state: 'detached' })
    t.ok((await orders.inspect(KEY)).exists, 'the default button changes nothing')
    await repair('Retry now')
    await repair('Cancel the alarm')
    await turnsGreen()
    t.equal((await orders.inspect(KEY)).alarm, undefined)
  })

  await t.test('dropped messages are resent or discarded', async (t) => {
    const drop = async (...items: string[]): Promise<void> => {
      outages.add('stock')
      await orders.get('cart/ann').post(KEY, ...items)
      await rowOf('Dropped', `${items.at(-1)} is out of stock`).waitFor()
      outages.delete('stock')
    }
    await drop('cup', '<img src=x>', 'pot')
    await saveScreenshot(details, 'repairs-dropped')
    await repair('Discard', rowOf('Dropped', '<img src=x>'))
    await repair('Resend', rowOf('Dropped', 'pot'))
    await repair('Resend all dropped messages')
    await details.locator('figure').getByText('cup').waitFor()
    await drop('jug')
    await repair('Discard all dropped messages')
    await turnsGreen()
    t.same((await stateOf(KEY)).items, ['tea', 'pot', 'cup'])
  })

  await t.test('an edited state keeps its version, and errors keep the edit', async (t) => {
    const replace = (items: string[]) =>
      orders.repair('old', {
        action: 'replace',
        overwrite: true,
        state: { items, isBilled: false },
        version: 1,
      })
    const fails = async (text: string, error: string): Promise<void> => {
      await dialog.getByLabel('New state').fill(text)
      await click('Replace the state', dialog)
      await dialog.getByText(error).waitFor()
    }
    await replace(['tea'])
    await show('old')
    await click('Replace the state…')
    t.match(await dialog.getByLabel('New state').inputValue(), '"tea"')
    await fails('1, "key": "other"', 'not valid JSON')
    await fails('{ "id": 12345678901234567891 }', 'The request failed')
    await page.route('**/repair', (route) => route.abort(), { times: 1 })
    await fails('{ "items": ["edited"] }', 'may still have been applied')
    await replace(['milk'])
    await dialog.getByText('has changed since').waitFor()
    await saveScreenshot(dialog, 'repairs-replace')
    await fails('{ "items": ["edited"] }', 'since it was inspected')
    await dialog.getByLabel('Overwrite that change').check()
    await confirm()
    t.match(await orders.inspect('old'), { state: { items: ['edited'] }, version: 1 })
  })

  await t.test('an entity has its own URL', async (t) => {
    const key = 'a&type=b #%+é'
    await orders.get(key).add('spoon')
    await show(key)
    await page.goBack()
    await details.getByText('edited').waitFor()
    await page.goForward()
    t.notMatch(page.url(), TOKEN)
    await page.reload()
    await signIn()
    await repair('Delete the entity')
    t.notOk((await orders.inspect(key)).exists)
    await page.goto(`${url}#type=carts&key=old`)
    await view.getByText('No member hosts the entity type carts').waitFor()
    t.equal(await details.count(), 0, 'the key is not looked up in another type')
  })

  await t.test('the queue lists each host, and a task names its runner', async (t) => {
    const keys = Array.from({ length: 200 }, (_, i) => `order/${i}`)
      .filter((key) => orders.ring.owner(key)?.member.id === 'm0')
      .slice(0, 7)
    for (const key of keys) await orders.get(key).pack()
    const rows = async () =>
      (await table('Task queue').locator('tbody tr > *').allTextContents()).join()
    await until(async () => /^m0,2,3,[1-9]\d* s,m1,2,0,–$/.test(await rows()), 30_000)
    await view.getByText('without hosting it: m2.').waitFor()
    const memory = await table('Memory').locator('tbody tr > *').allTextContents()
    t.match(memory.join('|'), /^(\|?m[01]\|[\d.]+ MiB\|[\d,.]+ MiB\|\d+ %){2}$/)
    const all = await Promise.all(keys.map((key) => orders.inspect(key)))
    const { key } = all.find(({ tasks }) => tasks[0].runner === 'm1')!
    await show(key)
    await rowOf('Tasks', 'running').getByText('m1').waitFor()
    await saveScreenshot(view, 'repairs-queue')
    await repair('Cancel all tasks')
    t.same((await orders.inspect(key)).tasks, [])
  })

  await t.test('undelivered messages are cancelled', async (t) => {
    await orders.get(KEY).post('stuck', 'hang', 'fork')
    await show(KEY)
    await repair('Cancel', rowOf('Undelivered', 'fork'))
    t.match((await orders.inspect(KEY)).outbox, { length: 1, 0: { args: ['"hang"'] } })
    await repair('Cancel all undelivered messages')
    t.same((await orders.inspect(KEY)).outbox, [])
  })

  await t.test('a member with host: false shows the hosts and itself', async (t) => {
    const server = observe(members[2])
    t.teardown(() => server.close())
    // Only the built package contains the page.
    const [own, body] = [await server.listen(), await (await fetch(url)).text()]
    await page.route(own, (route) => route.fulfill({ contentType: 'text/html', body }))
    await page.goto(own)
    await view.getByText('without hosting it: m2.').waitFor()
    t.match(await page.getByRole('row', { name: 'this member' }).textContent(), /^m2.*not a host/)
    await saveScreenshot(page.locator('body'), 'repairs-caller')
  })
})
