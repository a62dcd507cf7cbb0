import { chmodSync, existsSync } from 'node:fs'
import { join } from 'node:path'
import { type Locator, chromium } from 'playwright-core'
import t from 'tap'
import { entities, memoryStore } from '../../lib/entities/index.js'
import { Job, Site, keysOf } from '../support/failing-jobs.js'
import { startAgent } from '../support/agent.js'
import { cluster } from '../support/real-cluster.js'
import { saveScreenshot } from '../support/screenshot.js'
import { until } from '../support/until.js'

// An operator handles the outage of an API with nothing but the status page of an agent.

const CHROMIUM = '/usr/bin/chromium'
const TOKEN = 'a-token-of-some-length'
const MARKUP = '<img src=x>'
const skip = existsSync(CHROMIUM) ? false : 'needs Debian’s chromium'

t.test('tasks are paused, retried and resumed on the status page', { skip }, async (t) => {
  const tokenFile = join(t.testdir({ token: TOKEN }), 'token')
  chmodSync(tokenFile, 0o600)
  const [members, site] = [await cluster(t, 2), new Site()]
  const [jobs] = members.map((member) => {
    member.on('fault', () => {})
    return entities(member, 'hooks', Job, {
      store: memoryStore(),
      env: site,
      taskGroup: (key) => key.split('/')[0],
    })
  })
  const flags = ['--observe', '127.0.0.1:0', '--token-file', tokenFile]
  const { url } = await startAgent(t, 'admin', [...flags, '--seed', members[0].self.endpoint])
  const browser = await chromium.launch({ executablePath: CHROMIUM, args: ['--no-sandbox'] })
  t.teardown(() => browser.close())
  const page = await browser.newPage({ viewport: { width: 1_100, height: 900 }, locale: 'en-GB' })
  page.on('pageerror', (error) => void t.error(error))

  const view = page.getByRole('region', { name: 'Task operations' })
  const dialog = page.getByRole('dialog')
  const rowOf = (name: string, hasText: string): Locator =>
    view.getByRole('table', { name }).getByRole('row').filter({ hasText })
  const click = (name: string, within: Locator = view): Promise<void> =>
    within.getByRole('button', { name, exact: true }).click()
  const confirm = async (result: string): Promise<void> => {
    await dialog.locator('.confirm').click()
    await view.getByText(result).waitFor()
    await dialog.waitFor({ state: 'detached' })
  }
  const completed = (): number => site.callbacks.filter((one) => one.endsWith('completed')).length

  const keys = [...Array.from({ length: 120 }, (_, at) => `acme/${at}`), `${MARKUP}/1`, 'beta/1']
  await Promise.all(keys.map((key) => jobs.get(key).submit()))
  await until(() => site.callbacks.length === keys.length)
  await jobs.tasks.limit({
    group: 'beta',
    running: 4,
    rate: 1 / 3_600,
    reason: 'their API is slow',
  })
  await page.goto(url)
  await page.getByRole('region', { name: 'Entities' }).getByLabel('admin token').fill(TOKEN)
  await page.keyboard.press('Enter')
  await view.getByText('This list is incomplete').waitFor()
  await rowOf('Rules', '≤ 4 running, ≤ 1/h').waitFor()

  await view.getByLabel('Group').fill('acme')
  await click('Pause…')
  await dialog.getByLabel('Reason').fill(`outage ${MARKUP}`)
  await confirm('Pause: done.')
  site.isDown = false
  await click('Retry failed tasks…')
  await confirm('120 of 120 started again')
  await rowOf('Rules', `outage ${MARKUP}`).getByText('120').waitFor()
  t.equal(site.runs.length, keys.length, 'the retried tasks wait for the end of the pause')
  t.same(await keysOf(jobs.tasks.list({ status: 'failed' })), [`${MARKUP}/1`, 'beta/1'])
  await rowOf('Failed tasks', 'beta/1').waitFor()
  const typeRow = page.getByRole('row').filter({ hasText: 'partly paused' })
  await typeRow.getByRole('cell', { name: '0 + 120 held' }).waitFor()
  await saveScreenshot(page.getByRole('region', { name: 'Entities' }), 'tasks')
  await page.setViewportSize({ width: 360, height: 900 })
  t.ok((await page.evaluate<number>('document.documentElement.scrollWidth')) <= 360)

  await click('beta/1')
  await page.getByRole('row').filter({ hasText: 'run("input") 503 for beta/1' }).waitFor()
  await click('Retry…', rowOf('Failed tasks', `503 for ${MARKUP}`))
  await confirm('Retry: 1 of 1 started again')
  await until(() => completed() === 1)
  await click('Resume…', rowOf('Rules', 'acme'))
  await confirm('Resume: done.')
  await until(() => completed() === 121)
  t.same(await keysOf(jobs.tasks.list()), ['beta/1'])
  t.equal(await page.locator('img').count(), 0)

  const unconfirmed = [{ member: 'm9', problem: 'has not responded' }]
  await page.route('**/tasks/pause', (route) => route.fulfill({ json: { unconfirmed } }))
  await click('Pause…')
  await dialog.locator('.confirm').click()
  t.match(
    await dialog.getByRole('alert').textContent(),
    'have not confirmed it: m9 (has not responded)',
  )

  await jobs.tasks.pause()
  const withoutToken = await browser.newPage()
  await withoutToken.goto(url)
  await withoutToken.getByRole('cell', { name: /◐ paused$/ }).waitFor()
})
