import { randomBytes } from 'node:crypto'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { chromium } from 'playwright-core'
import t from 'tap'
import { NetworkNamespace, withoutNamespaces } from '../support/namespace.js'
import { saveAsWebp } from '../support/screenshot.js'
import { until } from '../support/until.js'

// This test watches the status page through a crash, a partition and the recovery. It runs eight
// processes in two connected network namespaces. With PICTURES=docs/pictures, it also takes the
// screenshots for README.md and docs/operations/monitoring.md.

const CHROMIUM = '/usr/bin/chromium'
const skip = withoutNamespaces() || (existsSync(CHROMIUM) ? false : 'needs Debian’s chromium')

t.test('the status page shows a crash, a partition and the recovery', { skip }, async (t) => {
  const hosts = [new NetworkNamespace(t), new NetworkNamespace(t)]
  hosts[0].connect(hosts[1])
  const folder = mkdtempSync(join(tmpdir(), 'gyre-page-'))
  t.teardown(() => rmSync(folder, { recursive: true, force: true }))
  const key = join(folder, 'key')
  writeFileSync(key, `${randomBytes(32).toString('base64')}\n`, { mode: 0o600 })
  for (let i = 0; i < 8; i++) {
    const [host, address] = [hosts[i % 2], `10.77.${i % 2}.${i + 1}`]
    host.run('ip', 'addr', 'add', `${address}/16`, 'dev', 'wire')
    const { agents } = hosts[0]
    const more = i === 0 ? ['--observe', '127.0.0.1:9700'] : ['--seed', agents[0].endpoint]
    const flags = ['--bind', `${address}:7946`, '--ring', 'jobs:256', '--profile', 'local']
    const agent = host.agent(`m${i}`, ...flags, '--key-file', key, ...more)
    if (i === 0) await until(() => agent.endpoint !== '', 30_000)
  }

  const inside = join(folder, 'chromium')
  const script = `#!/bin/sh\nexec ip netns exec ${hosts[0].name} ${CHROMIUM} "$@"\n`
  writeFileSync(inside, script, { mode: 0o755 })
  const browser = await chromium.launch({ executablePath: inside, args: ['--no-sandbox'] })
  t.teardown(() => browser.close())
  const guide = { width: 720, height: 640 }
  const page = await browser.newPage({ viewport: guide, locale: 'en-GB' })
  /**
   * Saves a screenshot of the given size if PICTURES is set. The screenshot ends at the bottom of
   * the element that `upTo` selects.
   */
  const picture = async (name: string, size = guide, upTo = 'html'): Promise<void> => {
    const to = process.env.PICTURES
    if (to === undefined) return
    // On a busy machine, members may report that they are slow. Wait until that warning has gone,
    // so that it is not in the screenshot.
    await page
      .getByText('is slow or has a poor network connection')
      .first()
      .waitFor({ state: 'detached', timeout: 120_000 })
    await page.setViewportSize(size)
    const { y, height } = (await page.locator(upTo).boundingBox())!
    const clip = { x: 0, y: 0, ...size, height: Math.min(size.height, Math.ceil(y + height) + 8) }
    await saveAsWebp(browser, await page.screenshot({ clip }), join(to, `${name}.webp`))
    await page.setViewportSize(guide)
  }
  const shows = async (text: string | RegExp): Promise<void> => {
    await page
      .getByText(text)
      .first()
      .waitFor()
      .catch(async (cause: unknown) => {
        const said = await page.locator('body').innerText()
        throw new Error(`instead of ${String(text)} the page says: ${said}`, { cause })
      })
  }

  const titled = async (title: string): Promise<void> => {
    await until(async () => (await page.title()) === title, 30_000).catch(
      async (cause: unknown) => {
        const said = await page.locator('header').innerText()
        throw new Error(`instead of ${title} the page says: ${said}`, { cause })
      },
    )
  }

  await page.goto('http://127.0.0.1:9700/')
  // On a busy machine, the member may also report that it is slow, so the page title is not checked
  // here.
  await shows('All 8 responding members have the same view.')
  await shows('all slots are settled')

  hosts[1].agents[3].child.kill('SIGKILL')
  await titled('gyre: m7 is missing')
  await shows('all slots are settled')
  await shows('All 7 responding members have the same view.')
  for (const colorScheme of ['light', 'dark'] as const) {
    await page.emulateMedia({ colorScheme })
    await picture(`page-${colorScheme}`, { width: 980, height: 800 }, '.two')
  }
  await page.emulateMedia({ colorScheme: null })

  for (const host of hosts) host.rules('iifname wire drop')
  await until(async () => (await page.locator('tr.faulty').count()) === 4, 30_000)
  await shows('All 4 responding members have the same view.')
  await shows('all slots are settled')
  await picture('partition')

  for (const host of hosts) host.rules('')
  await titled('gyre: m7 is missing')
  await shows('All 7 responding members have the same view.')
  await shows('all slots are settled')
})
