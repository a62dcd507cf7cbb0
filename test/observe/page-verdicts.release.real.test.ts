import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import pg from 'pg'
import t from 'tap'
import { Entity, EntityTask, entities, memoryStore } from 'gyre/entities'
import { observe } from 'gyre/observe'
import { postgresStore } from 'gyre/postgres'
import { startAgent } from '../support/agent.js'
import { freePort } from '../support/free-port.js'
import { noPostgres, startPostgres } from '../support/postgres.js'
import { cluster } from '../support/real-cluster.js'
import { saveScreenshot } from '../support/screenshot.js'
import { until } from '../support/until.js'
import { fits, openPage, skip } from './browser.js'

// The status page must report success only if it is true.

const TOKEN = 'a-token-of-some-length'

class Invoice extends Entity {
  state = { count: 0 }
  mail = new EntityTask(this, 'mail', () => Promise.reject(new Error('the mailbox is full')))
  add() {
    return ++this.state.count
  }
  post() {
    this.mail.start()
  }
  remind() {
    this.setAlarm(Date.now())
  }
  alarm() {
    throw new Error('the billing service is down')
  }
}

/** Starts hosts of one type, and opens the page of the first host. */
async function start(t, count, storeOf = () => memoryStore({ minMembers: 1 })) {
  const tokenFile = join(t.testdir(), 'token')
  writeFileSync(tokenFile, TOKEN, { mode: 0o600 })
  const members = await cluster(t, count, { profile: 'wan' })
  const types = members.map((member) => {
    member.on('fault', () => {})
    return entities(member, 'invoices', Invoice, { store: storeOf(), ring: { slots: 16 } })
  })
  const server = observe(members[0], { tokenFile })
  t.teardown(() => server.close())
  // One test restarts the server, and another process could take an ephemeral port meanwhile.
  const url = await server.listen(`127.0.0.1:${await freePort()}`)
  await until(() => types.every(({ ring }) => ring.status.settled && ring.owned.length > 0))
  const page = await openPage(t, url)
  page.on('dialog', (dialog) => void dialog.accept())
  t.afterEach(() => t.same(page.errors, []))
  const keysOn = (index, length) =>
    Array.from({ length: 500 }, (_, at) => `key-${at}`)
      .filter((key) => types[index].ring.owns(key))
      .slice(0, length)
  return { members, types, server, url, tokenFile, page, keysOn, ...partsOf(page) }
}

function partsOf(page) {
  return {
    verdict: page.locator('.verdict'),
    view: page.getByRole('region', { name: 'Entities' }),
    manage: page.locator('details.card'),
    click: (name) => page.getByRole('button', { name, exact: true }).click(),
    isFocusKept: () => page.evaluate('document.activeElement !== document.body'),
  }
}

t.test('drains, tokens and stale figures', { skip }, async (t) => {
  const { members, types, server, url, tokenFile, page, keysOn, ...parts } = await start(t, 2)
  const { verdict, view, manage, click, isFocusKept } = parts

  await t.test('a token that a browser cannot send is rejected in its field', async (t) => {
    await manage.locator('summary').click()
    await manage.getByLabel('Admin token').fill(`“${TOKEN}”`)
    await click('Run')
    const message = await manage.getByLabel('Admin token').evaluate((one) => one.validationMessage)
    t.match(message, 'cannot contain the character “')
    t.equal(await manage.locator('output').textContent(), '', 'nothing has been sent')
    await fits(t, page)
  })

  await t.test('the undo of a drain restores the weight, and one token suffices', async (t) => {
    members[0].setTraits({ weight: 3 })
    await manage.getByLabel('Admin token').fill(` ${TOKEN} `)
    await click('Run')
    await page.getByText('drained (this member)').waitFor()
    await view.getByRole('button', { name: 'Hide keys' }).waitFor()
    await click('Undo drain…')
    await until(async () => (await manage.getByRole('textbox').inputValue()) === '3')
    await click('Restore weight 3')
    await manage.getByRole('button', { name: 'Restore' }).waitFor({ state: 'detached' })
    t.same([members[0].self.weight, await isFocusKept()], [3, true])
  })

  await t.test('the drain of the last member with a weight is refused', async (t) => {
    members[1].setTraits({ weight: 0 })
    await until(() => types[0].ring.owned.length === 16)
    await manage.getByLabel('Action').selectOption('drain')
    await click('Run')
    await manage.getByText('no other member can take its 16 slots of ring "invoices"').waitFor()
    t.equal(members[0].self.weight, 3)
    await click('Force the drain')
    await manage.getByText('the weight is 0, but m0 keeps its slots of invoices').waitFor()
    await page.locator('.verdict.busy').getByText('but no member can take the slots').waitFor()
    await page.getByText('draining (this member)').waitFor()
    await saveScreenshot(page.locator('body'), 'forced-drain')
    for (const member of members) member.setTraits({ weight: 1 })
    await until(() => types.every(({ ring }) => ring.status.settled && ring.owned.length > 0))
  })

  await t.test('the owner of a key is shown, and follows the key', async (t) => {
    const [key] = keysOn(1, 1)
    await page.getByLabel('Who owns this key?').fill(key)
    await click('Find owner')
    await page.getByText(`m1 at ${members[1].self.endpoint} owns key "${key}"`).waitFor()
    members[1].setTraits({ weight: 0 })
    await page.getByText(`m0 at ${members[0].self.endpoint} owns key "${key}"`).waitFor()
    await page.getByLabel('Who owns this key?').fill('42')
    await click('Find owner')
    await page.getByText(`the integer key 42 in slot ${types[0].ring.slotOf(42)} `).waitFor()
    await fits(t, page)
  })

  await t.test('a pause of all tasks is part of the verdict', async (t) => {
    await types[0].tasks.pause()
    await page.locator('.verdict.busy').getByText('all tasks of "invoices" are paused').waitFor()
    await click('Resume…')
    await page.locator('dialog .confirm').click()
    await page.locator('.verdict.fine').waitFor()
    await view.getByText('No rule pauses').waitFor()
    t.ok(await isFocusKept())
  })

  await t.test('the focus stays after the keys are shown, and on their last page', async (t) => {
    await Promise.all(keysOn(0, 60).map((key) => types[0].get(key).add()))
    await click('Hide keys')
    await view.getByLabel('admin token').fill(TOKEN)
    await click('Show keys')
    await view.getByRole('button', { name: 'Hide keys' }).waitFor()
    t.ok(await isFocusKept())
    await click('List keys')
    await click('Next page')
    await view.getByRole('list', { name: 'Keys' }).getByText('Loading').waitFor({ state: 'hidden' })
    t.ok(await isFocusKept())
  })

  await t.test('figures that cannot be refreshed are marked with their age', async (t) => {
    await page.route('**/entities', (route) =>
      route.fulfill({ status: 500, body: 'a proxy failed' }),
    )
    await view.getByText(/cannot be refreshed, and are \d+ s old: a proxy failed/).waitFor()
    t.match(await verdict.textContent(), 'but the health of the entities is unknown')
    t.notMatch(await view.textContent(), 'healthy')
    await page.unroute('**/entities')
    await view.getByText('healthy').waitFor()
  })

  await t.test('a stopped member is noticed from anywhere, and so is a new token', async (t) => {
    await view.evaluate((section) => section.scrollIntoView())
    await server.close()
    const notice = page.getByText('Outdated: m0 last responded')
    await notice.waitFor()
    const { y } = await notice.boundingBox()
    t.ok(y >= 0 && y < 100 && (await page.evaluate('scrollY')) > 100, `the notice is at ${y}`)
    t.notMatch(await view.textContent(), 'healthy')
    t.equal(await page.locator('main').evaluate((one) => getComputedStyle(one).opacity), '1')
    await saveScreenshot(page.locator('body'), 'stale')

    writeFileSync(tokenFile, `${TOKEN}-2`)
    const next = observe(members[0], { tokenFile })
    t.teardown(() => next.close())
    await next.listen(new URL(url).host)
    await view.getByText('no longer accepts the previous token').waitFor()
    t.equal(await page.getByLabel('admin token').count(), 2)
  })
})

t.test('failing work', { skip }, async (t) => {
  const { members, types, page, keysOn, verdict, view, click } = await start(t, 3)

  await t.test('a failing alarm stays in view when its entity moves', async (t) => {
    const [key] = keysOn(1, 1)
    await types[0].get(key).remind()
    await verdict.getByText('alarms of some entities of type "invoices" keep failing').waitFor()
    const sinceTexts = new Set()
    await until(async () => {
      sinceTexts.add(/since [^(]*/.exec(await verdict.textContent())[0])
      return (await types[0].inspect(key)).alarm.failures >= 5
    })
    t.equal(sinceTexts.size, 1, `the start of the problem is steady: ${[...sinceTexts]}`)
    members[1].setTraits({ weight: 0 })
    await view.getByLabel('admin token').fill(TOKEN)
    await click('Show keys')
    await view.getByText('has failed on an earlier owner').waitFor()
    await view.getByText('1 entity with a failing alarm').waitFor()
    await verdict.getByText('keep failing').waitFor()
    t.same(
      await verdict.locator('code').first().textContent(),
      'gyre entities list invoices --failing',
    )
    await types[0].repair(key, { action: 'cancel', target: 'alarm' })
    members[1].setTraits({ weight: 1 })
    await until(() => types.every(({ ring }) => ring.status.settled && ring.owned.length > 0))
  })

  await t.test('failed tasks on all members blame no member, and are counted', async (t) => {
    const keys = [0, 1, 2].flatMap((index) => keysOn(index, 3))
    await Promise.all(keys.map((key) => types[0].get(key).post()))
    await verdict.getByText(/tasks of some entities of type "invoices" keep failing$/).waitFor()
    await view.getByText('9 entities with unhandled failed tasks').waitFor()
    await view.getByText('Health counts the entities').waitFor()
    const commands = await verdict.locator('code').allTextContents()
    t.ok(commands.includes('gyre tasks list invoices --status failed'), commands.join('; '))
    await click('List failed tasks')
    const retry = view.getByRole('button', { name: 'Retry…', exact: true }).first()
    await retry.waitFor()
    await page.emulateMedia({ colorScheme: 'dark' })
    await saveScreenshot(page.locator('body'), 'failed-tasks-phone')
    const { x, width } = await retry.boundingBox()
    t.ok(x + width <= 360, 'a phone shows the button without scrolling')
    const placeholder = (field) => getComputedStyle(field, '::placeholder').color
    t.equal(await view.getByLabel('Group').evaluate(placeholder), 'rgb(168, 168, 176)')
    await fits(t, page)
    await click('Retry failed tasks…')
    await page.getByRole('dialog').getByText('9 failed tasks will be retried').waitFor()
    await saveScreenshot(page.locator('body'), 'failed-tasks')
  })
})

t.test('the page shows the failing workers of another member', { skip }, async (t) => {
  const { members, verdict } = await start(t, 2)
  await verdict.getByText('no problems').waitFor()
  members[1].ring('feeds', { slots: 4 }).each(() => Promise.reject(new Error('a bad release')))
  await verdict.getByText(/workers in ring "feeds" keeps? failing.*reported by m1/).waitFor()
  t.notMatch(await verdict.textContent(), 'no problems')
})

t.test('the page follows an outage of PostgreSQL', { skip: skip || noPostgres }, async (t) => {
  const database = await startPostgres()
  const pool = new pg.Pool({ connectionString: database.url }).on('error', () => {})
  t.teardown(() => pool.end().then(() => database.stop()))
  const { members, types, keysOn } = await start(t, 2, () =>
    postgresStore({ query: (text, values) => pool.query(text, values) }),
  )
  const invoice = types[0].get(keysOn(1, 1)[0])
  await invoice.add()
  // The agent has neither the database nor the type's ring.
  const flags = ['--observe', '127.0.0.1:0', '--seed', members[0].self.endpoint]
  const page = await openPage(t, (await startAgent(t, 'admin', flags)).url)
  const { verdict, view } = partsOf(page)
  await view.getByText('healthy').waitFor()
  const ring = page.locator('section', { hasText: 'Ring invoices' })
  await ring.getByLabel('Who owns this key?').fill(keysOn(1, 1)[0])
  await page.keyboard.press('Enter')
  await ring.getByText(/m1 at .* owns key/).waitFor()

  await database.down()
  await page
    .locator('.verdict.bad')
    .getByText(/database/)
    .first()
    .waitFor()
  await verdict.getByText('(reported by m0, m1)').first().waitFor()
  t.notMatch(await view.textContent(), 'healthy')
  t.notMatch(await verdict.textContent(), 'no problems')
  await page.setViewportSize({ width: 1_100, height: 800 })
  await saveScreenshot(page.locator('body'), 'database-down')
  await database.up()
  await page.locator('.verdict.fine').waitFor()
  await view.getByText('healthy').waitFor()
  t.equal(await invoice.add(), 2)
  t.same(page.errors, [])
})
