import { execFile } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { extname, join } from 'node:path'
import { promisify } from 'node:util'
import { gzipSync } from 'node:zlib'
import { chromium, type Page } from 'playwright-core'
import t, { type Test } from 'tap'
import '../support/children.js'
import { isFullSize } from '../support/soak.js'

// Opens the output of `npm run site` in a browser, in both colour schemes and at narrow and wide
// viewports. The short form generates the whole API reference, but renders only the pages that it opens.
// `npm run test:soak -- site` renders every page, which also checks the links, and opens more of them.

const CHROMIUM = '/usr/bin/chromium'
const DIST = 'site/dist'
const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html',
  '.js': 'text/javascript',
  '.css': 'text/css',
  '.svg': 'image/svg+xml',
  '.woff2': 'font/woff2',
}
const LONG_PAGES = ['README', 'docs/operations/troubleshooting', 'docs/reference/configuration']
const PAGES = ['', 'docs/guides/requests', 'api/', ...(isFullSize ? LONG_PAGES : []), 'playground']
const sourceOf = (path: string): string => `${path.replace(/(?<=^|\/)$/, 'index')}.md`

/** The compressed size of the current page's files, because web servers compress their responses. */
let bytes = 0

/** A static file server that appends `.html` to paths without an extension, as web hosts do. */
const server = createServer((request, response) => {
  const path = decodeURIComponent(new URL(`http://x${request.url}`).pathname)
  const place = join(DIST, path.endsWith('/') ? `${path}index` : path)
  const file = existsSync(place) && extname(place) !== '' ? place : `${place}.html`
  const found = existsSync(file)
  response.writeHead(found ? 200 : 404, { 'content-type': TYPES[extname(file)] ?? 'text/plain' })
  const body = found ? readFileSync(file) : ''
  bytes += gzipSync(body).length
  response.end(body)
})

interface Violation {
  readonly id: string
  readonly nodes: readonly { readonly html: string }[]
}

async function violations(page: Page): Promise<string[]> {
  await page.addScriptTag({ path: 'site/node_modules/axe-core/axe.min.js' })
  const found = await page.evaluate(`axe.run({ resultTypes: ['violations'] })`)
  const { violations: all } = found as { readonly violations: readonly Violation[] }
  return all.map(({ id, nodes }) => `${id}: ${nodes[0].html}`)
}

/**
 * Operates the playground with the keyboard, and checks that its status text agrees with its table.
 */
async function plays(t: Test, page: Page): Promise<void> {
  const press = (name: string): Promise<void> => page.getByRole('button', { name }).press('Enter')
  const story = page.getByRole('status').first()
  const owned = async (): Promise<number[]> => {
    const cells = await page.locator('.members tr:not([hidden]) td:nth-child(2)').allTextContents()
    return cells.map((text) => Number.parseInt(text, 10))
  }
  const owners = async (): Promise<string[]> => page.locator('.slot text').allTextContents()
  await story.getByText('Each of the 64 slots has one owner.').waitFor()
  const [, , had] = await owned()

  await press('Kill m3')
  await story.getByText(`its ${had} slots moved to the other four members.`).waitFor()
  t.ok(
    (await owners()).every((owner) => /^[1245]$/.test(owner)),
    'each slot has one live owner',
  )
  const counts = await owned()
  t.equal(counts[2], 0)
  t.equal(
    counts.reduce((sum, count) => sum + count),
    64,
  )
  await press('Start m3')
  await story.getByText(`m3 has joined and taken over ${had} slots`).waitFor()

  // The playground's initial key belongs to m3.
  await page.getByText('m1 forwards the request to m3').waitFor()
  await press('Cut the link m1 – m3')
  await page.getByText('m1 has no link to m3, so m2 relays the request').waitFor()
  await press('Restore all links')
  await page.getByText('m1 forwards the request to m3').waitFor()
  await page.getByLabel('Key').fill('user 1')
  await page.getByText('The key is in slot 53').waitFor()
}

t.test(
  'the site is accessible, fits a phone screen, and has a working playground',
  { skip: existsSync(CHROMIUM) ? false : 'needs Debian’s chromium' },
  async (t) => {
    const selection = isFullSize ? [] : PAGES.map(sourceOf)
    await promisify(execFile)('npm', ['run', 'site', '--', ...selection], { maxBuffer: 1e8 })
    await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve))
    t.teardown(() => server.close().closeAllConnections())
    const { port } = server.address() as AddressInfo
    const browser = await chromium.launch({ executablePath: CHROMIUM, args: ['--no-sandbox'] })
    t.teardown(() => browser.close())
    for (const colorScheme of ['light', 'dark'] as const) {
      const page = await browser.newPage({ colorScheme })
      // The test runs at a low priority, so a busy machine can delay the browser for a long time.
      page.setDefaultTimeout(180_000)
      const errors: string[] = []
      page.on('pageerror', ({ message }) => void errors.push(message))
      page.on('request', (request) => {
        if (!request.url().startsWith(`http://127.0.0.1:${port}/`)) errors.push(request.url())
      })
      for (const path of PAGES) {
        bytes = 0
        await page.setViewportSize({ width: 360, height: 800 })
        await page.goto(`http://127.0.0.1:${port}/${path}`, { waitUntil: 'networkidle' })
        const needed = await page.evaluate('document.documentElement.scrollWidth')
        t.equal(needed, 360, `${path}: nothing is wider than a phone`)
        t.same(await violations(page), [], `${path} in ${colorScheme}`)
        if (path !== 'playground') t.ok(bytes < 300_000, `${path}: ${bytes} bytes`)
        if (process.env.SCREENSHOTS !== undefined) {
          const name = `${process.env.SCREENSHOTS}/${path.replaceAll('/', '-') || 'home'}-${colorScheme}`
          await page.screenshot({ path: `${name}-360.png` })
          await page.setViewportSize({ width: 1_280, height: 900 })
          await page.screenshot({ path: `${name}-1280.png` })
        }
      }
      if (isFullSize || colorScheme === 'light') await plays(t, page)
      t.same(errors, [], 'no error, and no request to another host')
      await page.close()
    }
  },
)
