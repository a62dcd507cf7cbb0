import { chmodSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { schedule } from 'gyre/cron'
import { Entity, EntityTask, entities, memoryStore } from 'gyre/entities'
import { observe } from 'gyre/observe'
import { run } from '../../lib/cli/dispatch.js'
import { FakeTerminal } from '../cli/terminal.js'
import { cluster } from '../support/real-cluster.js'
import { saveScreenshot } from '../support/screenshot.js'
import { until } from '../support/until.js'
import { fits, isOnScreen, openPage, skip } from './browser.js'

// The status page and the command must report what the cluster knows.

const TOKEN = 'a-token-of-some-length'

/** Starts members, and opens the page of the first member. */
async function start(t, count) {
  const tokenFile = join(t.testdir({ token: TOKEN }), 'token')
  chmodSync(tokenFile, 0o600)
  const members = await cluster(t, count, { profile: 'wan' })
  for (const member of members) member.on('fault', () => {})
  const server = observe(members[0], { tokenFile })
  t.teardown(() => server.close())
  const url = await server.listen('127.0.0.1:0')
  const page = await openPage(t, url, { locale: 'en-GB', timezoneId: 'Asia/Tokyo' })
  page.setDefaultTimeout(60_000)
  page.on('dialog', (dialog) => void dialog.accept())
  t.afterEach(() => t.same(page.errors, []))
  const gyre = async (command) => {
    const terminal = new FakeTerminal()
    const flags = ['--member', new URL(url).host, '--token-file', tokenFile]
    await run([...command.split(' '), ...flags], terminal)
    return [...terminal.lines, ...terminal.errors].join(' ').replaceAll(/\s+/g, ' ')
  }
  const click = (name) => page.getByRole('button', { name, exact: true }).click()
  return { members, page, gyre, click, verdict: page.locator('.verdict') }
}

t.test('the failing workers of all members are added up', { skip }, async (t) => {
  const { members, page, gyre, verdict } = await start(t, 2)
  const rings = members.map((member) => member.ring('feeds', { slots: 16 }))
  await until(() => rings.every(({ status, owned }) => status.settled && owned.length > 0))
  for (const ring of rings) ring.each(() => Promise.reject(new Error('a bad release')))
  const [own, other] = rings.map(({ owned }) => owned.length)
  const total = '16 of the workers in ring "feeds" keep failing'
  await verdict.getByText(`${total} (${own} on m0, ${other} on m1)`).waitFor()
  const status = await gyre('status')
  t.match(status, `${total} (${own} on m0, ${other} on m1)`)
  t.match(status, /m0: this affects slot .* m1: this affects slot /)
  t.notMatch(await page.locator('header').textContent(), 'View from another member')
  await saveScreenshot(page.locator('body'), 'workers')
})

t.test('schedules', { skip }, async (t) => {
  const { members, page, gyre, verdict } = await start(t, 4)
  const [, ...hosts] = members
  let report = () => {}
  for (const host of hosts) {
    const store = memoryStore()
    schedule(host, 'billing', '@yearly', String, { store })
    schedule(host, 'report', '*/5 * * * * *', () => report(), { store })
  }
  const card = page.getByRole('region', { name: 'Schedules' })
  const row = (name) => card.getByRole('row').filter({ has: page.getByText(name, { exact: true }) })

  await t.test('a row uses the time zone of the page, and fits on a phone', async (t) => {
    const nextRun = row('billing').getByText(`01/01/${new Date().getUTCFullYear() + 1}, 09:00:00`)
    await nextRun.waitFor()
    await row('report')
      .getByText(/completed at \d\d:\d\d:\d\d/)
      .waitFor()
    t.match(await page.locator('header').textContent(), 'Times are in Asia/Tokyo.')
    t.ok(await isOnScreen(nextRun))
  })

  await t.test('a pause is shown in the row and in the verdict', async (t) => {
    await gyre('tasks pause gyre:schedules --name billing')
    await row('billing').getByText('paused').waitFor()
    await verdict.getByText('but the schedule "billing" is paused').waitFor()
    t.match(await gyre('status --all'), /"billing" is paused.* schedule billing: paused, /)
    await gyre('tasks resume gyre:schedules --name billing')
  })

  await t.test('a job that throws on every member is blamed itself', async (t) => {
    report = () => Promise.reject(new Error('the bank is down'))
    hosts[0].setTraits({ weight: 0 })
    await row('report').locator('.bad').getByText('failing').waitFor()
    await page
      .locator('.headline')
      .getByText(/^the schedule "report" keeps failing$/)
      .waitFor()
    t.match(await gyre('status --all'), /schedule report: failing \(\d+ attempts\)/)
    await saveScreenshot(page.locator('body'), 'schedule-failing-phone')
    await fits(t, page)
    await saveScreenshot(page.locator('body'), 'schedule-failing')
  })

  await t.test('a skipped run differs from a failed run', async (t) => {
    await gyre('tasks pause gyre:schedules --name report')
    await gyre('tasks cancel gyre:schedules --name report')
    await row('report').getByText('skipped at').waitFor()
    t.notMatch(await row('report').textContent(), /fail/)
  })

  await t.test('the rows stay, with a note, once their hosts are gone', async (t) => {
    await Promise.all(hosts.map((host) => host.close()))
    await row('billing').getByText('unknown').waitFor()
    await row('report').getByText('unknown').waitFor()
    t.match(await card.textContent(), 'have stopped or are not responding')
    await saveScreenshot(card, 'schedules-gone')
  })
})

class Invoice extends Entity {
  state = {}
  mail = new EntityTask(this, 'mail', () => Promise.reject(new Error('the mailbox is full')))
  post() {
    this.mail.start()
  }
}

t.test('actions and lists', { skip }, async (t) => {
  const { members, page, gyre, click } = await start(t, 1)
  const store = memoryStore({ minMembers: 1 })
  const invoices = entities(members[0], 'invoices', Invoice, {
    store,
    taskGroup: String,
    ring: { slots: 16 },
  })
  const tasks = page.getByRole('region', { name: 'Task operations' })
  await page.getByRole('region', { name: 'Entities' }).getByLabel('admin token').fill(TOKEN)
  await click('Show keys')

  await t.test('the failed tasks are listed again after a failure', async (t) => {
    await tasks.getByText('No failed task was found').waitFor()
    await Promise.all(['a', 'b'].map((key) => invoices.get(key).post()))
    await until(async () => (await tasks.getByText('the mailbox is full').count()) === 2, 30_000)
    t.match(await tasks.textContent(), /Listed \d+ s ago/)
  })

  await t.test('a misspelt task name is reported as by the command', async (t) => {
    const problem = 'the entities "invoices" declare no task "mial"'
    t.match(await gyre('tasks list invoices --name mial'), problem)
    await tasks.getByLabel('Task name').fill('mial')
    await click('List failed tasks')
    await tasks.getByText(problem).waitFor()
    await tasks.getByLabel('Task name').fill('')
  })

  await t.test('the pause of a misspelt group is reported as by the command', async (t) => {
    const problem = 'the rule is stored, but no task was found in the group "acmee"'
    await tasks.getByLabel('Group').fill('acmee')
    await click('Pause…')
    await page.locator('dialog .confirm').click()
    await tasks.locator('output').getByText(problem).waitFor()
    t.match(await gyre('tasks pause invoices --group acmee'), problem)
  })

  await t.test('a phone shows the button that resumes', async (t) => {
    t.ok(await isOnScreen(tasks.getByRole('button', { name: 'Resume…' })))
    await saveScreenshot(tasks, 'rules-phone')
  })

  await t.test('an invalid weight is quoted', async (t) => {
    const manage = page.locator('details.card')
    await manage.locator('summary').click()
    await manage.getByLabel('Action').selectOption('weight')
    await manage.getByRole('textbox').fill('1,5')
    await click('Run')
    await manage.getByText('rejected').waitFor()
    t.match(await manage.locator('output').textContent(), 'such as 1.5, got "1,5"')
  })
})
