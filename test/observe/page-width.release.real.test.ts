import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { chromium } from 'playwright-core'
import t from 'tap'
import { joinCluster } from 'gyre'
import { observe } from 'gyre/observe'
import { saveScreenshot } from '../support/screenshot.js'

const CHROMIUM = '/usr/bin/chromium'
const skip = existsSync(CHROMIUM) ? false : 'needs Debian’s chromium'

t.test('a large screen shows every column of the member table', { skip }, async (t) => {
  const cluster = await joinCluster({
    id: 'worker-7d9f8b6c5d-x2x4z',
    bind: '127.0.0.1:0',
    seeds: [],
  })
  t.teardown(() => cluster.close())
  const browser = await chromium.launch({ executablePath: CHROMIUM, args: ['--no-sandbox'] })
  t.teardown(() => browser.close())
  const page = await browser.newPage({ viewport: { width: 1_920, height: 900 } })
  const observer = observe(cluster)
  t.teardown(() => observer.close())
  await page.goto(await observer.listen('127.0.0.1:0'))
  for (const name of ['logins', 'checkpoints', 'shards', 'invoices', 'sessions']) {
    cluster
      .ring(name, { slots: 16 })
      .eachKey(({ signal }) => once(signal, 'abort'))
      .set(['a'])
    await page.getByRole('columnheader', { name: `${name} keys` }).waitFor()
    const hiddenPixels = await page.$eval(
      '.two .scroll',
      (box) => box.scrollWidth - box.clientWidth,
    )
    t.equal(hiddenPixels, 0, `with the ring "${name}"`)
  }
  await saveScreenshot(page.locator('body'), 'many-columns')
})
