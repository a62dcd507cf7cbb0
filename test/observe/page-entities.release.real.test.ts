import { chmodSync, existsSync, writeFileSync } from 'node:fs'
import { join as pathTo } from 'node:path'
import { type Locator, chromium } from 'playwright-core'
import t from 'tap'
import '../support/children.js'
import { run } from '../../lib/cli/dispatch.js'
import { FakeTerminal } from '../cli/terminal.js'
import { startAgent } from '../support/agent.js'
import { FAULTS, FailingEntities } from '../support/failing-entities.js'
import { cluster } from '../support/real-cluster.js'
import { saveScreenshot } from '../support/screenshot.js'
import { until } from '../support/until.js'

// An operator finds and repairs six faults with the status page and the runbooks. The page comes
// from an agent of the built package. The agent hosts no entities, so everything that the page shows
// must come from other members. test/deploy/alerts.release.slow.test.ts checks the alerts of the same faults.

const CHROMIUM = '/usr/bin/chromium'
const TOKEN = 'a-token-of-some-length'
const skip = existsSync(CHROMIUM) ? false : 'needs Debian’s chromium'

t.test('the entities view', { skip }, async (t) => {
  const dir = t.testdir({ token: TOKEN })
  const tokenFile = pathTo(dir, 'token')
  chmodSync(tokenFile, 0o600)
  const members = await cluster(t, 2)
  const shop = new FailingEntities(members)
  const flags = ['--observe', '127.0.0.1:0', '--token-file', tokenFile]
  await shop.start()
  const { url } = await startAgent(t, 'admin', [...flags, '--seed', members[0].self.endpoint])
  const browser = await chromium.launch({ executablePath: CHROMIUM, args: ['--no-sandbox'] })
  t.teardown(() => browser.close())
  const page = await browser.newPage({ viewport: { width: 1_100, height: 900 }, locale: 'en-GB' })
  const errors: string[] = []
  page.on('pageerror', ({ message }) => void errors.push(message))
  await page.goto(url)

  const view = page.getByRole('region', { name: 'Entities' })
  const details = page.getByRole('region', { name: 'Entity details' })
  const verdict = page.locator('.verdict')
  const button = (name: string, within: Locator = view): Locator => {
    return within.getByRole('button', { name, exact: true })
  }
  const table = (name: string): Locator => view.getByRole('table', { name })
  const rowOf = (type: string): Locator => view.getByRole('row', { name: new RegExp(`^${type} `) })
  const gyre = async (...args: string[]): Promise<string[]> => {
    const terminal = new FakeTerminal()
    const code = await run(
      ['entities', ...args, '--member', url, '--token-file', tokenFile],
      terminal,
    )
    if (code !== 0) throw new Error(terminal.errors.join('\n'))
    return terminal.lines
  }
  const fits = async (): Promise<boolean> => {
    await page.setViewportSize({ width: 360, height: 900 })
    const needed = await page.evaluate('document.documentElement.scrollWidth')
    const errorCells = await view.locator('.failures .text').all()
    const boxes = await Promise.all(errorCells.map((cell) => cell.boundingBox()))
    await page.setViewportSize({ width: 1_100, height: 900 })
    return needed === 360 && boxes.every((box) => box === null || box.x + box.width <= 360)
  }

  await t.test('shows the rates of a healthy type, and its keys only with the token', async (t) => {
    const { carts } = shop.types
    await rowOf('carts').getByText('healthy').waitFor()
    await carts.get('cart/wholesale').add('x'.repeat(40_000))
    await carts.get('cart/import').wait(300)
    for (let i = 0; i < 300; i++)
      await carts.get(`cart/${i % 3 === 0 ? 'popular' : i % 90}`).add('tea')
    const cells = rowOf('carts').getByRole('cell')
    await cells.nth(1).filter({ hasText: /[1-9]/ }).waitFor()
    await cells
      .nth(4)
      .filter({ hasText: /^≤ \d+ ms$/ })
      .waitFor()
    await cells.last().filter({ hasText: /^63$/ }).waitFor()
    t.notMatch(await page.content(), 'cart/')

    await view.getByLabel('admin token').fill('a-wrong-token')
    await button('Show keys').click()
    await view.getByText('the admin token is missing or invalid').waitFor()
    await view.getByLabel('admin token').fill(TOKEN)
    await button('Show keys').click()
    const first = (name: string) => table(name).getByRole('rowheader').first().textContent()
    t.equal(await first('Busiest keys'), 'cart/popular')
    t.equal(await first('Slowest keys'), 'cart/import')
    t.match(await table('Slowest keys').getByRole('cell').first().textContent(), /^wait\(\) /)
    await table('Methods')
      .getByRole('row', { name: /^wait / })
      .waitFor()
    const stats = (await gyre('stats', 'carts')).join('\n')
    for (const row of [/^ +wait +1 +0 +\d{3}/m, /^ +cart\/import .* wait$/m]) t.match(stats, row)
    await t.rejects(gyre('stats', 'cartz'), /cartz/)
    t.equal(await first('Largest keys'), 'cart/wholesale')
    await saveScreenshot(view, 'entities-healthy')
  })

  await t.test('lists keys in pages, and keys and state stay text', async (t) => {
    const listed = view.getByRole('list', { name: 'Keys' })
    const keys = new Set<string>()
    await button('List keys').click()
    for (let pages = 1; ; pages++) {
      await listed.locator('.key').first().waitFor()
      for (const key of await listed.locator('.key').allTextContents()) keys.add(key)
      if ((await button('Next page').count()) === 0) {
        t.same([keys.size, pages > 1], [62, true])
        break
      }
      await button('Next page').click()
    }
    const key = `<img src=x onerror=alert(1)>&key=a+b#${'long'.repeat(40)}`
    await shop.types.carts.get(key).add('</pre><i>tea')
    await view.getByLabel('Key or prefix').fill('<img')
    await button('List keys').click()
    await button(key, listed).click()
    await details.getByText('"</pre><i>tea"').waitFor()
    t.equal(await details.getByRole('heading').textContent(), `Entity ${key}`)
    t.equal(await view.locator('img, i').count(), 0)
    t.ok(await fits(), 'nothing is wider than a phone')
    await button('Show entity').click()
    await details.getByText('no stored state').waitFor()
  })

  await t.test('names the type of each fault, and leads to the key and the cause', async (t) => {
    await shop.fail()
    // A new problem moves the buttons of the other problems, so a click could hit the wrong one.
    for (const { type } of FAULTS)
      await button(`Show the failing keys of ${type}`, verdict).waitFor()
    for (const { type, key, kind, cause } of [FAULTS[5], ...FAULTS.slice(0, 5)]) {
      await button(`Show the failing keys of ${type}`, verdict).click()
      await view.getByRole('heading', { name: `Type ${type}` }).waitFor()
      await rowOf(type).getByText('1 entity with').waitFor()
      const row = table('Failing keys').getByRole('row').filter({ hasText: cause }).first()
      t.equal(await row.getByRole('cell').first().textContent(), kind, type)
      await button(key, row).click()
      await table('Errors').getByText(cause).first().waitFor()
      if (kind === 'record') await details.getByText('{"format":1,"sta', { exact: true }).waitFor()
      if (kind === 'alarm') await details.getByText(/after \d+ failed attempts/).waitFor()
      if (kind === 'task') await table('Tasks').getByText('rendering()').waitFor()
      await saveScreenshot(view, `entities-${kind}`)
    }
    await table('Undelivered messages').getByText('reserve("teapot")').waitFor()
    await saveScreenshot(verdict, 'entities-problems')
    t.match(await verdict.getAttribute('class'), 'bad')
    t.match(await page.title(), 'entities of type')
    t.ok(await fits(), 'nothing is wider than a phone, so the errors are visible')
    const terminal = new FakeTerminal()
    t.equal(await run(['status', '--member', url], terminal), 1)
    for (const { type } of FAULTS) t.match(terminal.lines.join(), `entities of type "${type}"`)
    const paths = ['entities', 'status', 'cluster', 'metrics']
    const responses = await Promise.all(paths.map(async (path) => (await fetch(url + path)).text()))
    const open = [...responses, ...terminal.lines].join()
    for (const { key, cause } of FAULTS) t.notOk(open.includes(key) || open.includes(cause), key)
  })

  await t.test('turns green when the runbooks have been followed', async (t) => {
    const [record, commit, version, alarm, message, task] = FAULTS
    const clears = async ({ type }: { readonly type: string }): Promise<void> => {
      await button(`Show the failing keys of ${type}`, verdict).waitFor({ state: 'detached' })
    }
    const id = await table('Undelivered messages').getByRole('cell').first().textContent()
    await gyre('cancel', message.type, message.key, id as string)
    writeFileSync(pathTo(dir, 'state.json'), '{ "items": [] }')
    await gyre('replace', record.type, record.key, pathTo(dir, 'state.json'))
    shop.outages.delete('billing')
    t.same(await gyre('list', alarm.type, '--failing'), [alarm.key])
    await gyre('retry', alarm.type, alarm.key)
    await gyre('cancel', task.type, task.key, 'tasks')
    await Promise.all([message, record, alarm, task].map(clears))
    t.match(await page.title(), /carts|games/, 'the other problems remain')

    shop.outages.delete('database')
    await shop.deploy(version.type, 2)
    t.equal(await shop.call(), 0, 'no call fails')
    await Promise.all([commit, version].map(clears))
    await table('Failing keys').getByText(message.key).first().waitFor({ state: 'detached' })
    t.match(await shop.types.invoices.inspect(alarm.key), { state: { items: ['billed'] } })
    await until(async () => (await page.title()) === 'gyre: 3 members alive, no problems.')
  })
  t.same(errors, [])
})
