import { existsSync } from 'node:fs'
import { simulateReadableStream } from 'ai'
import { MockLanguageModelV4 } from 'ai/test'
import { testEntity } from 'gyre/entities'
import { chromium, type Page } from 'playwright-core'
import t from 'tap'
import { startExample, stopExample } from '../support/example-process.js'
import { freePort } from '../support/free-port.js'
import { until } from '../support/until.js'

// If SCREENSHOTS names a folder, this test saves pictures of the page there.

const CHROMIUM = '/usr/bin/chromium'
const skip = existsSync(CHROMIUM) ? false : 'needs Debian’s chromium'

async function screenshot(page: Page, name: string): Promise<void> {
  const folder = process.env.SCREENSHOTS
  if (folder !== undefined) await page.screenshot({ path: `${folder}/ai-chat-${name}.png` })
}

/** Runs in the page, and records every text that the second answer ever has. */
const WATCH_DRAFT = `
  window.drafts = []
  const record = () => drafts.push(document.querySelectorAll('li')[3]?.textContent ?? '')
  new MutationObserver(record).observe(document, { childList: true, subtree: true })`

t.test('a chat accepts questions after a failure, and with a history of over 1 MiB', async (t) => {
  t.capture(console, 'error')
  const { Chat } = await import(new URL('../../examples/ai-chat/chat.js', import.meta.url).href)
  const model: MockLanguageModelV4 = new MockLanguageModelV4({
    async doStream() {
      if (model.doStreamCalls.length === 1) throw new Error('overloaded')
      const usage = { inputTokens: {}, outputTokens: {} }
      const chunks = [
        { type: 'text-start', id: '0' },
        { type: 'text-delta', id: '0', delta: 'y'.repeat(150_000) },
        { type: 'finish', finishReason: { unified: 'stop' }, usage },
      ]
      return { stream: simulateReadableStream({ chunks: chunks as never[] }) }
    },
  })
  const chat: any = testEntity(Chat, { env: { model } } as never)
  for (const question of '0123456789') {
    await chat.stub.ask(question)
    await chat.runTask('reply').catch(() => {})
    const { status } = (await chat.stub.messages()).at(-1).metadata
    t.equal(status, question === '0' ? 'failed' : 'completed')
    t.match(model.doStreamCalls.at(-1)!.prompt.at(-1), { content: [{ text: question }] })
  }
})

t.test('an answer that ends early has failed, and its task throws the real error', async (t) => {
  const { Chat } = await import(new URL('../../examples/ai-chat/chat.js', import.meta.url).href)
  const usage = { inputTokens: {}, outputTokens: {} }
  const streamOf = (...ending: object[]) => {
    const chunks = [
      { type: 'text-start', id: '0' },
      { type: 'text-delta', id: '0', delta: 'Half' },
      ...ending,
    ]
    return async () => ({ stream: simulateReadableStream({ chunks: chunks as never[] }) })
  }
  const failures = [
    [/401 invalid API key/, () => Promise.reject(new Error('401 invalid API key'))],
    [/quota exceeded/, streamOf({ type: 'error', error: new Error('quota exceeded') })],
    [/over capacity/, streamOf({ type: 'error', error: { message: 'over capacity' } })],
    [/ended early/, streamOf()],
    [/ended early/, streamOf({ type: 'finish', finishReason: { unified: 'other' }, usage })],
  ] as const
  for (const [message, doStream] of failures) {
    const env = { model: new MockLanguageModelV4({ doStream }) }
    const chat: any = testEntity(Chat, { env } as never)
    await chat.stub.ask('Why?')
    await t.rejects(chat.runTask('reply'), { message })
    const history = await chat.stub.messages()
    t.equal(history.at(-1).metadata.status, 'failed')
    t.notMatch(JSON.stringify([history, chat.broadcasts]), message, 'no browser sees the error')
  }
})

t.test('two tabs show one answer through a reload and two kills', { skip }, async (t) => {
  let port = await freePort()
  for (let next; (next = await freePort()) !== port + 1;) port = next
  const example = await startExample('ai-chat/start.js', ['--port', String(port)])
  t.teardown(() => stopExample(example))
  const browser = await chromium.launch({ executablePath: CHROMIUM, args: ['--no-sandbox'] })
  t.teardown(() => browser.close())
  await until(() => example.lines.filter(({ ready }) => ready).length === 5)
  const open = async (at: number): Promise<Page> => {
    const page = await browser.newPage({ viewport: { width: 640, height: 660 } })
    page.setDefaultTimeout(90_000)
    page.on('pageerror', ({ message }) => t.fail(message))
    await page.addInitScript(WATCH_DRAFT)
    await page.goto(`http://127.0.0.1:${at}/`)
    return page
  }
  const [first, second] = await Promise.all([port, port + 1].map(open))
  const draft = second.locator('[data-note^=running]')
  const ask = async (question: string): Promise<void> => {
    await first.getByLabel('Question').fill(question)
    await first.getByRole('button', { name: 'Ask' }).click()
    await draft.getByText('I am only').waitFor()
  }
  await ask('Can I stop you?')
  await second.getByRole('button', { name: 'Stop' }).click()
  for (const page of [first, second]) await page.locator('[data-note=stopped]').waitFor()

  await ask('Do you <b>survive</b> kill -9?')
  const note = (await draft.getAttribute('data-note'))!
  await screenshot(second, 'before')
  process.kill(Number(/pid (\d+)/.exec(note)![1]), 'SIGKILL')
  await second
    .locator(`[data-note^=running]:not([data-note="${note}"])`)
    .getByText('mock')
    .waitFor()
  process.kill(example.lines.find(({ id }) => id === 'web-1')!.pid as number, 'SIGKILL')
  t.ok((await second.evaluate<number>('new Set(drafts).size')) > 2, 'the answer is streamed')
  await second.reload()
  for (const page of [first, second]) {
    await page.locator('li:nth-child(4):not([data-note])').waitFor()
    const history = await page.locator('li').allTextContents()
    t.match(history, {
      length: 4,
      1: /^You asked: "Can I stop you\?". I am only/,
      2: 'Do you <b>survive</b> kill -9?',
      3: /^You asked: "Do you [^"]*"[^"]*exactly one copy.$/,
    })
    const drafts: string[] = await page.evaluate('drafts')
    const wrong = drafts.filter((text) => !history[3].startsWith(text))
    t.same(wrong, [], 'no text is ever missing or shown twice')
    await page.locator('[role=alert]:empty').waitFor({ state: 'attached' })
  }
  await screenshot(first, 'after')
  await stopExample(example)
  t.equal(example.child.exitCode, 0)
})
