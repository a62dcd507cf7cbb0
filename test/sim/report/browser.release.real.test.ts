import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { chromium } from 'playwright-core'
import t from 'tap'
import { saveAsWebp } from '../../support/screenshot.js'
import { call } from '../../support/sim-terminal.js'

const CHROMIUM = '/usr/bin/chromium'
const skip = existsSync(CHROMIUM) ? false : 'needs Debian’s chromium'
const dir = mkdtempSync(join(tmpdir(), 'gyre-report-'))
t.teardown(() => rmSync(dir, { recursive: true }))
const file = (name: string): string => join(dir, name)

t.test(
  'the report fits a 360-pixel browser window, and supports keyboard navigation',
  { skip },
  async (t) => {
    const report = file('browser.html')
    const args = ['run', 'swarm', '--seed', '1', '--plant', 'no-refute', '--quiet']
    await call([...args, '--report', report])
    // Embed the report in a wrapper page, whose script inspects it and writes the results to the
    // title.
    const probe = (width: number): string => `<!doctype html><iframe width="${width}" height="900"
      srcdoc="${readFileSync(report, 'utf8').replaceAll('&', '&amp;').replaceAll('"', '&quot;')}"
      onload="const d = this.contentDocument
        const wide = d.documentElement.scrollWidth > ${width}
        const stops = d.querySelectorAll('a, [tabindex], summary, button').length
        const bars = d.querySelectorAll('i.fault').length
        const curves = d.documentElement.dataset.drawn
        const before = d.querySelector('i.fault').style.left
        d.querySelector('[data-at]').click()
        const zooms = d.querySelector('i.fault').style.left !== before
        document.title = ['probe', wide, stops, bars, curves, zooms].join(' ')"></iframe>`
    for (const width of [360, 1_200]) {
      writeFileSync(file('probe.html'), probe(width))
      const profile = `--user-data-dir=${join(dir, `profile-${width}`)}`
      const flags = ['--headless=new', '--no-sandbox', '--disable-gpu', '--dump-dom', profile]
      const page = execFileSync(CHROMIUM, [...flags, `file://${file('probe.html')}`], {
        encoding: 'utf8',
        stdio: ['ignore', 'pipe', 'ignore'],
      })
      const [, ...found] = /<title>probe (\w+) (\w+) (\w+) (\w+) (\w+)</.exec(page) ?? []
      const [wide, stops, bars, curves, zooms] = found
      t.equal(wide, 'false', `${width}: nothing is wider than the window`)
      t.ok(Number(stops) > 12, 'the report can be navigated by keyboard')
      t.equal(Number(bars), 6, 'each fault has a band')
      t.equal(Number(curves), 4, 'the charts cover the duration of the run')
      t.equal(zooms, 'true', 'selecting a violation zooms to its time')
    }
  },
)

// With PICTURES=docs/pictures, this test also takes the pictures of the simulator's guide.
t.test('the ring timeline', { skip }, async (t) => {
  const browser = await chromium.launch({ executablePath: CHROMIUM, args: ['--no-sandbox'] })
  t.teardown(() => browser.close())
  const page = await browser.newPage({ viewport: { width: 800, height: 1_000 } })
  page.on('pageerror', (error) => void t.error(error))
  const open = async (...lines: string[]): Promise<void> => {
    writeFileSync(file('cut.yaml'), ['for: 35s', ...lines].join('\n'))
    await call(['run', file('cut.yaml'), '--seed', '1', '--quiet', '--report', file('cut.html')])
    await page.goto(`file://${file('cut.html')}`)
  }
  const cut = (groups: string): string => `timeline: [{ at: 10s, for: 20s, partition: ${groups} }]`
  const boxOf = async (selector: string) => (await page.locator(selector).first().boundingBox())!
  /** Adds up the bars that are drawn below a point of the partition's bar, given from 0 to 1. */
  const slotsAt = async (part: number, look: string): Promise<number> => {
    const { x, width } = await boxOf('i.fault')
    return page.locator(`i.${look}`).evaluateAll(
      (bars, at) => {
        const below = bars.filter((bar) => {
          const { left, right } = bar.getBoundingClientRect()
          return left <= at && at < right
        })
        return below.reduce((sum, bar) => sum + Number(bar.textContent), 0)
      },
      x + part * width,
    )
  }

  for (const [mode, voters, dual] of [
    ['available', '', 64],
    ['majority', ', voters: 0..4', 0],
  ] as const) {
    await t.test(`shows a partition of five members in ${mode} mode`, async (t) => {
      await open('nodes: 5', `ring: { slots: 64, mode: ${mode}${voters} }`, cut('[[0..2], [3, 4]]'))
      t.same([await slotsAt(-0.1, 'owned'), await slotsAt(-0.1, 'dual')], [64, 0])
      t.same([await slotsAt(0.95, 'owned'), await slotsAt(0.95, 'dual')], [64 + dual, dual])
      t.equal(await slotsAt(0.95, 'contested'), 2 * dual)
      t.equal((await slotsAt(0.12, 'unowned')) > 0, mode === 'majority')
      t.equal((await boxOf('i.guide')).x, (await boxOf('i.fault')).x)
      if (process.env.PICTURES === undefined) return
      const [top, ring] = [await boxOf('#faults'), await boxOf('#ring-0')]
      const clip = { x: 0, y: top.y - 8, width: 800, height: ring.y + ring.height - top.y + 16 }
      await saveAsWebp(
        browser,
        await page.screenshot({ clip }),
        join(process.env.PICTURES, `ring-${mode}.webp`),
      )
    })
  }

  await t.test('zooms to the start of the overlap that has broken a limit', async (t) => {
    await open(
      'nodes: 5',
      'ring: { slots: 64 }',
      cut('[[0..2], [3, 4]]'),
      'expect: { dualMs: 0ms }',
    )
    await page.getByRole('link', { name: 'show on timeline' }).click()
    const [lane, overlap] = [await boxOf('.ring .lane'), await boxOf('i.dual')]
    t.ok(Math.abs(overlap.x - (lane.x + lane.width / 2)) < 2)
  })

  await t.test('fits 200 members on one screen', async (t) => {
    await page.setViewportSize({ width: 360, height: 800 })
    await open('nodes: 200', 'ring: { slots: 256 }', cut('[[0..189], [190..199]]'))
    t.equal(await page.locator('.ring .dense .lane').count(), 200)
    t.equal(await slotsAt(-0.1, 'owned'), 256)
    t.ok((await slotsAt(0.95, 'dual')) > 0)
    t.ok((await boxOf('.ring')).height < 800)
    t.equal(await page.evaluate('document.documentElement.scrollWidth'), 360)
  })
})
