import { chmodSync, existsSync } from 'node:fs'
import { join } from 'node:path'
import { chromium } from 'playwright-core'
import t from 'tap'
import { schedule } from '../../lib/schedules/index.js'
import { run } from '../../lib/cli/dispatch.js'
import { memoryStore } from '../../lib/entities/index.js'
import { FakeTerminal } from '../cli/terminal.js'
import { startAgent } from '../support/agent.js'
import { cluster } from '../support/real-cluster.js'
import { saveScreenshot } from '../support/screenshot.js'
import { until } from '../support/until.js'

const CHROMIUM = '/usr/bin/chromium'
const skip = existsSync(CHROMIUM) ? false : 'needs Debian’s chromium'

t.test('an operator pauses a schedule, and sees it in the status', { skip }, async (t) => {
  const tokenFile = join(t.testdir({ token: 'a-token-of-some-length' }), 'token')
  chmodSync(tokenFile, 0o600)
  const members = await cluster(t, 2)
  const times = []
  for (const member of members) {
    const store = memoryStore()
    schedule(member, 'tick', '* * * * * *', ({ dueAt }) => times.push(dueAt), { store })
    schedule(member, 'yearly', '@yearly', String, { store })
  }
  const options = ['--observe', '127.0.0.1:0', '--token-file', tokenFile]
  const { url } = await startAgent(t, 'admin', [...options, '--seed', members[0].self.endpoint])
  const gyre = async (command) => {
    const terminal = new FakeTerminal()
    const flags = ['--member', new URL(url).host, '--token-file', tokenFile]
    t.equal(
      await run([...command.split(' '), ...flags], terminal),
      0,
      `${command} ${terminal.errors}`,
    )
    return terminal.lines.join('\n')
  }

  await until(() => times.length > 0)
  await gyre('tasks pause gyre:schedules --name tick')
  const newYear = `${new Date().getUTCFullYear() + 1}-01-01`
  const browser = await chromium.launch({ executablePath: CHROMIUM, args: ['--no-sandbox'] })
  t.teardown(() => browser.close())
  const page = await browser.newPage({ locale: 'sv', timezoneId: 'UTC' })
  page.on('pageerror', (error) => void t.error(error))
  await page.goto(url)
  const rows = page.getByRole('table', { name: 'Due times' }).getByRole('row')
  await rows.filter({ hasText: new RegExp(`yearly.*${newYear} 00:00:00`) }).waitFor()
  await rows.filter({ hasText: /tickpaused.* s late/ }).waitFor()
  await saveScreenshot(page.locator('body'), 'schedules')

  await gyre('tasks resume gyre:schedules --name tick')
  const resumedAt = Date.now()
  await until(() => times.at(-1) > resumedAt)
  t.same(
    times,
    times.map((_, at) => times[0] + 1_000 * at),
  )
  const status = await gyre('status --all')
  t.match(status, /schedule tick: \w+, last run \d{4}-\S+Z .*next run \d{4}-/)
  t.match(status, `schedule yearly: idle, no last run, next run ${newYear}T00:00:00Z`)
})
