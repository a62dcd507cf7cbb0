import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { call } from '../../support/sim-terminal.js'

const CHROMIUM = '/usr/bin/chromium'
const dir = mkdtempSync(join(tmpdir(), 'gyre-report-'))
t.teardown(() => rmSync(dir, { recursive: true }))
const file = (name: string): string => join(dir, name)

t.test(
  'the report fits a 360-pixel browser window, and supports keyboard navigation',
  { skip: existsSync(CHROMIUM) ? false : 'needs Debian’s chromium' },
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
