import { existsSync } from 'node:fs'
import {
  type Browser,
  type BrowserContextOptions,
  type Locator,
  type Page,
  chromium,
} from 'playwright-core'
import root, { type Test } from 'tap'

export const CHROMIUM = '/usr/bin/chromium'
export const skip = existsSync(CHROMIUM) ? false : 'needs Debian’s chromium'
let browser: Browser

/** Opens a page on a narrow screen. The tests of a file share one browser. */
export async function openPage(
  t: Test,
  url: string,
  options: BrowserContextOptions = {},
): Promise<Page & { readonly errors: string[] }> {
  browser ??= await chromium.launch({ executablePath: CHROMIUM, args: ['--no-sandbox'] })
  const page = await browser.newPage({ viewport: { width: 360, height: 800 }, ...options })
  t.teardown(async () => {
    // The page keeps polling, and closing it would make a route handler that is in flight throw.
    await page.unrouteAll({ behavior: 'ignoreErrors' })
    await page.close()
  })
  const errors: string[] = []
  page.on('pageerror', ({ message }) => void errors.push(message))
  await page.goto(url)
  return Object.assign(page, { errors })
}
root.teardown(() => browser?.close())

export async function fits(t: Test, page: Page): Promise<void> {
  for (const width of [360, 1_280]) {
    await page.setViewportSize({ width, height: 800 })
    const needed = await page.evaluate('document.documentElement.scrollWidth')
    t.equal(needed, width, `${width}: nothing is wider than the window`)
  }
}

/** Returns whether an element is visible on the narrow screen without scrolling sideways. */
export async function isOnScreen(element: Locator): Promise<boolean> {
  const { x, width } = (await element.boundingBox())!
  const card = (await element.locator('xpath=ancestor::*[@class="scroll"][1]').boundingBox())!
  return x >= card.x && x + width <= card.x + card.width + 1
}
