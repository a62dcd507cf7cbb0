import { existsSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { chromium, type Page } from 'playwright-core'
import t, { type Test } from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { loadBuild } from '../../bench/entities/build.js'
import { type ExampleProcess, startExample, stopExample } from '../support/example-process.js'

// Kills the processes of the examples that use tasks. If SCREENSHOTS names a folder, the test saves
// pictures of the agent's page there.

const CHROMIUM = '/usr/bin/chromium'
const skip = existsSync(CHROMIUM) ? false : 'needs Debian’s chromium'

async function start(t: Test, name: string, id: string): Promise<ExampleProcess> {
  const flags = ['--id', id, '--seed', `local:${name}-${process.pid}`]
  const example = await startExample(`${name}/server.js`, flags)
  t.teardown(() => stopExample(example, 'SIGKILL'))
  return example
}

async function screenshot(page: Page, name: string): Promise<void> {
  const folder = process.env.SCREENSHOTS
  if (folder !== undefined) await page.screenshot({ path: `${folder}/${name}.png` })
}

/** Runs in the page, and records every text that the unfinished answer ever has. */
const WATCH_DRAFT = `
  const draft = document.querySelector('#draft')
  window.drafts = []
  new MutationObserver(() => drafts.push(draft.textContent)).observe(draft, { childList: true })`

t.test('the agent accepts questions after its history has exceeded 1 MiB', async (t) => {
  const { testEntity } = await loadBuild(process.cwd(), ['./entities'])
  const { Agent } = await import(new URL('../../examples/agent/agent.js', import.meta.url).href)
  const questions: string[] = []
  const model = (messages: { text: string }[]): string[] => {
    questions.push(messages.at(-1)!.text)
    return ['y'.repeat(150_000)]
  }
  const agent = testEntity(Agent, { env: { model } })
  for (const question of '0123456789') {
    await (await agent.connect()).send(question)
    await agent.runTask('reply')
  }
  t.equal(questions.join(''), '0123456789')
})

t.test('agent: killing the owner during an answer leaves one answer', { skip }, async (t) => {
  const ids = ['north', 'south']
  const [browser, ...examples] = await Promise.all([
    chromium.launch({ executablePath: CHROMIUM, args: ['--no-sandbox'] }),
    ...ids.map((id) => start(t, 'agent', id)),
  ])
  t.teardown(() => browser.close())
  const open = async ({ ready }: ExampleProcess): Promise<Page> => {
    const page = await browser.newPage({ viewport: { width: 640, height: 620 } })
    page.on('pageerror', ({ message }) => t.fail(message))
    await page.goto(`http://127.0.0.1:${ready.port}/`)
    await page.evaluate(WATCH_DRAFT)
    return page
  }
  const ask = async (page: Page, question: string, until: string): Promise<void> => {
    await page.getByLabel('Question').fill(question)
    await page.getByRole('button', { name: 'Ask' }).click()
    await page.locator('#draft').getByText(until).waitFor()
  }
  const pages = await Promise.all(examples.map(open))
  await ask(pages[0], 'Can I stop you?', 'You asked')
  await pages[1].getByRole('button', { name: 'Stop' }).click()
  await pages[0].getByText('(stopped)').waitFor()
  for (const page of pages) await page.evaluate('drafts.length = 0')

  await ask(pages[0], 'Do you <b>survive</b> kill -9?', 'I type slowly')
  const status = await pages[0].getByText('Connected').textContent()
  const owner = ids.findIndex((id) => status?.includes(id))
  const page = pages[1 - owner]
  await screenshot(page, 'agent-before')
  await stopExample(examples[owner], 'SIGKILL')
  await page.getByText(`The agent is on ${ids[1 - owner]}`).waitFor()
  await page.locator('#draft').getByText('You asked').waitFor()
  const latecomer = await open(examples[1 - owner])
  await screenshot(page, 'agent-during')
  for (const one of [page, latecomer]) {
    await one.locator('li').nth(3).waitFor()
    const history = await one.locator('li').allTextContents()
    t.same(history.slice(0, 3), ['Can I stop you?', '(stopped)', 'Do you <b>survive</b> kill -9?'])
    t.match(history.slice(3), { length: 1, 0: /^You asked: "Do you [^"]*"[^"]*exactly one copy.$/ })
    const drafts: string[] = await one.evaluate('drafts')
    t.ok(drafts.length > 10, 'the answer is streamed')
    t.same(
      drafts.filter((draft) => !history[3].startsWith(draft)),
      [],
      'no text is ever missing or shown twice',
    )
    t.notOk(await one.locator('#draft').isVisible())
  }
  await screenshot(page, 'agent')
})

t.test('compute: the count of primes is right although two processes are killed', async (t) => {
  const [LIMIT, PRIMES] = [200_000_000, 11_078_937]
  const all = await Promise.all(['c0', 'c1', 'c2'].map((id) => start(t, 'compute', id)))
  const url = `http://127.0.0.1:${all[0].ready.port}`
  const progress = async (method = 'GET'): Promise<{ percent: number; primes: number }> => {
    return (await fetch(`${url}/${LIMIT}`, { method })).json() as never
  }
  const reach = async (percent: number): Promise<number> => {
    for (; ; await sleep(10)) {
      const now = await progress()
      if (now.percent >= percent) return now.percent
    }
  }
  t.equal((await fetch(`${url}/many`)).status, 400)
  await progress('POST')
  t.ok((await reach(10)) < 100, 'the first kill interrupts the job')
  await stopExample(all[1], 'SIGKILL')
  // By the time that the killed process's parts have advanced, their backups have been restored.
  t.ok((await reach(75)) < 100, 'the second kill interrupts the job')
  await stopExample(all[2], 'SIGKILL')
  await reach(100)
  t.same(await progress('POST'), { percent: 100, primes: PRIMES })
})
