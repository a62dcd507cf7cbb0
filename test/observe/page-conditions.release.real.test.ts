import { chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import pg from 'pg'
import { chromium } from 'playwright-core'
import t from 'tap'
import { Entity, entities } from 'gyre/entities'
import { observe } from 'gyre/observe'
import { postgresStore } from 'gyre/postgres'
import { NetworkNamespace, withoutNamespaces } from '../support/namespace.js'
import { noPostgres, startPostgres } from '../support/postgres.js'
import { cluster } from '../support/real-cluster.js'
import { saveScreenshot } from '../support/screenshot.js'
import { until } from '../support/until.js'
import { CHROMIUM, fits, openPage, skip } from './browser.js'

// The status page as it is used in production: from another host, in a large cluster, and in an outage.

const TOKEN = 'a-token-of-some-length'

function writeToken(t) {
  const file = join(t.testdir({ token: TOKEN }), 'token')
  chmodSync(file, 0o600)
  return file
}

async function serve(t, member, options = {}) {
  const server = observe(member, options)
  t.teardown(() => server.close())
  return server.listen('127.0.0.1:0')
}

t.test('a browser on another host logs in', { skip: skip || withoutNamespaces() }, async (t) => {
  const [server, desk] = [new NetworkNamespace(t), new NetworkNamespace(t)]
  server.connect(desk)
  server.run('ip', 'addr', 'add', '10.77.0.1/24', 'dev', 'wire')
  desk.run('ip', 'addr', 'add', '10.77.0.2/24', 'dev', 'wire')
  server.agent('guarded', '--observe', '10.77.0.1:9700', '--token-file', writeToken(t))
  server.agent('tokenless', '--observe', '10.77.0.1:9701')
  await until(() => server.agents.every(({ endpoint }) => endpoint !== ''))
  const executablePath = join(t.testdirName, 'chromium')
  const script = `#!/bin/sh\nexec ip netns exec ${desk.name} ${CHROMIUM} "$@"\n`
  writeFileSync(executablePath, script, { mode: 0o755 })
  const browser = await chromium.launch({ executablePath, args: ['--no-sandbox'] })
  t.teardown(() => browser.close())
  const page = await browser.newPage({ viewport: { width: 360, height: 800 } })
  page.on('pageerror', (error) => void t.error(error))
  page.on('dialog', (dialog) => void dialog.accept())
  const logIn = async (token) => {
    await page.getByLabel('Admin token').fill(token)
    await page.getByRole('button', { name: 'Show status' }).click()
  }

  await page.goto('http://10.77.0.1:9700/')
  await logIn('a-token-of-another-cluster')
  await page.getByText('The token is invalid.').waitFor()
  t.notMatch(await page.locator('body').textContent(), 'guarded')
  await saveScreenshot(page.locator('body'), 'login')
  await fits(t, page)

  await logIn(TOKEN)
  await page.getByText('1 member alive').waitFor()
  await page.getByText('Manage').click()
  await page.getByLabel('Action').selectOption('weight')
  await page.getByRole('textbox', { name: 'Weight' }).fill('2')
  await page.getByRole('button', { name: 'Run' }).click()
  await page.getByText('weight 2: done by guarded').waitFor()

  await page.reload()
  await page.getByRole('button', { name: 'Show status' }).waitFor()
  t.equal(await page.title(), 'gyre: the status is not public', 'the token is not stored')

  await page.goto('http://10.77.0.1:9701/')
  await page.getByText('because it has no admin token').waitFor()
  t.equal(await page.getByLabel('Admin token').count(), 0)
})

t.test('the page shows 60 members, and the problem of one of them', { skip }, async (t) => {
  const members = await cluster(t, 60, { profile: 'wan' })
  const page = await openPage(t, await serve(t, members[0]))
  const verdict = page.locator('.verdict')
  await verdict.getByText('60 members alive, no problems known to this member').waitFor()
  await page.getByText('All 60 responding members have the same view.').waitFor()
  await saveScreenshot(page.locator('body'), 'sixty-phone')
  await fits(t, page)

  await members[59].close()
  await verdict.getByText('m59 is missing').waitFor({ timeout: 120_000 })
  t.match(await page.locator('tr.faulty').allTextContents(), [/m59/])
  await saveScreenshot(page.locator('body'), 'sixty')
  t.same(page.errors, [])
})

class Invoice extends Entity {
  state = { count: 0 }
  add() {
    return ++this.state.count
  }
}

t.test('the page follows a database that hangs', { skip: skip || noPostgres }, async (t) => {
  const database = await startPostgres()
  const pool = new pg.Pool({ connectionString: database.url }).on('error', () => {})
  t.teardown(async () => {
    database.hang(false)
    await pool.end()
    await database.stop()
  })
  const members = await cluster(t, 2, { profile: 'wan' })
  const [invoices] = members.map((member) => {
    member.on('fault', () => {})
    const store = postgresStore({ query: (text, values) => pool.query(text, values) })
    return entities(member, 'invoices', Invoice, { store, ring: { slots: 16 } })
  })
  await invoices.get('a').add()
  const page = await openPage(t, await serve(t, members[0], { tokenFile: writeToken(t) }))
  const view = page.getByRole('region', { name: 'Entities' })
  await view.getByLabel('admin token').fill(TOKEN)
  await view.getByRole('button', { name: 'Show keys' }).click()
  await view.getByText('No failed task was found').waitFor()
  await view.getByText('healthy').waitFor()

  database.hang(true)
  await view.getByRole('button', { name: 'List keys' }).click()
  await view.getByRole('button', { name: 'List failed tasks' }).click()
  const verdict = page.locator('.verdict.bad')
  await verdict.getByText(/database.*\(reported by m0, m1\)/).waitFor({ timeout: 90_000 })
  await view.getByText('The keys cannot be listed').waitFor()
  await view.getByText('The failed tasks cannot be listed').waitFor()
  t.notMatch(await view.textContent(), /healthy|No failed task|No keys found/)
  await saveScreenshot(page.locator('body'), 'database-hangs')

  database.hang(false)
  await page.locator('.verdict.fine').waitFor({ timeout: 90_000 })
  await view.getByText('No failed task was found').waitFor()
  t.equal(await invoices.get('a').add(), 2)
  t.same(page.errors, [])
})
