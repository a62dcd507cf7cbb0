import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { type AddressInfo, type Socket, createServer } from 'node:net'
import { join, relative } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Page, chromium } from 'playwright-core'
import t, { type Test } from 'tap'
import { type ExampleProcess, startExample, stopExample } from '../support/example-process.js'
import { freePort } from '../support/free-port.js'
import { type Nginx, noNginx, startNginx } from '../support/nginx.js'
import { until } from '../support/until.js'
import { SavedPage } from './saved-page.js'

// Runs the recipe for server-sent events of docs/guides/web.md, and the AI chat that uses it, in
// Chromium behind nginx. All timeouts have their defaults.

const CHROMIUM = '/usr/bin/chromium'
const skip = noNginx ?? (existsSync(CHROMIUM) ? false : 'needs Debian’s chromium')
/** nginx closes a response after 60 s without a byte. */
const SILENCE_MS = 90_000
/** A watcher gives up after 30 s without an owner. */
const ABSENCE_MS = 35_000
/** tap modifies the options of a test, so each test gets a copy. */
const options = { skip, timeout: 500_000 }

t.setTimeout(options.timeout)
t.jobs = 2

/** A process that the test stops and starts again. */
class Service {
  private readonly launch: () => Promise<ExampleProcess>
  private process: ExampleProcess | undefined

  constructor(t: Test, file: string, args: string[] = [], env?: NodeJS.ProcessEnv) {
    this.launch = () => startExample(file, args, env)
    t.teardown(() => this.stop('SIGKILL'))
  }

  async start(): Promise<void> {
    this.process = await this.launch()
  }

  async stop(signal?: NodeJS.Signals): Promise<void> {
    if (this.process !== undefined) await stopExample(this.process, signal)
  }
}

async function openPage(t: Test, url: string): Promise<Page> {
  const browser = await chromium.launch({ executablePath: CHROMIUM, args: ['--no-sandbox'] })
  t.teardown(() => browser.close())
  const page = await browser.newPage()
  page.setDefaultTimeout(60_000)
  page.on('pageerror', ({ message }) => t.fail(message))
  await page.goto(url)
  return page
}

/** Keeps the web process down until nginx has answered a request for `path` with 502. */
async function restart(web: Service, signal: NodeJS.Signals, nginx: Nginx, path: string) {
  const count = () => nginx.finished().filter((line) => line === `502 ${path}`).length
  const before = count()
  await web.stop(signal)
  await until(() => count() > before)
  await web.start()
}

async function staySilent(t: Test, nginx: Nginx): Promise<void> {
  await sleep(5_000)
  const before = nginx.finished().length
  await sleep(SILENCE_MS)
  t.same(nginx.finished().slice(before - 1, -1), [], 'no response ends during 90 s of silence')
}

t.test(
  'the recipe survives silence, restarts and an absence of all workers',
  options,
  async (t) => {
    const [folder, port] = [t.testdir(), await freePort()]
    const seed = `local:event-streams-${process.pid}`
    const guide = new SavedPage(folder, 'docs/guides/web.md', { 'local:auctions': seed })
    guide.save('page.js', guide.fragment('document.title'))
    guide.save(
      'worker.js',
      `import { joinCluster } from 'gyre'
    import { entities, memoryStore } from 'gyre/entities'
    import { Auction } from './auction.js'
    const cluster = await joinCluster({ bind: '127.0.0.1:0', seeds: ['local:auctions'] })
    entities(cluster, 'auctions', Auction, { store: memoryStore({ minMembers: 1 }) })
    process.on('SIGTERM', () => cluster.leave().then(() => process.exit()))
    console.log('{}')`,
    )
    guide.save(
      'web.js',
      `import { readFileSync } from 'node:fs'
    import { serve } from '@hono/node-server'
    import { Hono } from 'hono'
    import { auctions } from './caller.js'
    const app = new Hono()
    ${guide.fragment('/:id/prices')}
    app.post('/:price', async (c) => c.json(await auctions.get('vase').bid(+c.req.param('price'))))
    app.get('/', (c) => c.html('<script type="module" src="page.js"></script>'))
    app.get('/:file{\\\\w+\\\\.js}', (c) => {
      const code = readFileSync(new URL(c.req.param('file'), import.meta.url))
      return c.body(code, 200, { 'content-type': 'text/javascript' })
    })
    serve({ fetch: app.fetch, port: ${port}, hostname: '127.0.0.1' }, () => console.log('{}'))`,
    )
    const [worker, web] = ['worker.js', 'web.js'].map((name) => {
      return new Service(t, relative('examples', join(folder, name)))
    })
    await worker.start()
    await web.start()
    const nginx = await startNginx(t, port)
    const page = await openPage(t, nginx.url)
    let price = 0
    const showsNextBid = async (when: string): Promise<void> => {
      await fetch(`http://127.0.0.1:${port}/${++price}`, { method: 'POST' })
      await until(async () => (await page.title()) === String(price))
      t.pass(`the page shows a bid ${when}`)
    }
    await showsNextBid('at first')

    await page.evaluate(`import('./subscribe.js').then(({ subscribe }) => {
    subscribe('/${'k'.repeat(1_100)}/prices', { onEnd: (reason) => (window.reason = reason) })
  })`)
    await page.waitForFunction('window.reason === "BAD_KEY"')
    // The silence also shows that the browser does not retry the permanent error.
    await staySilent(t, nginx)
    await showsNextBid('after the silence')

    await restart(web, 'SIGKILL', nginx, '/vase/prices')
    await showsNextBid('after a restart of the web process')

    const before = nginx.finished().length
    await worker.stop()
    await sleep(ABSENCE_MS)
    await until(() => nginx.finished().length > before)
    await worker.start()
    await showsNextBid('after an absence of all workers')
  },
)

t.test(
  'the chat survives silence, restarts and an absence of all workers',
  { ...options },
  async (t) => {
    const answers: Socket[] = []
    const model = createServer((socket) => answers.push(socket.on('error', () => {}).resume()))
    await once(model.listen(0, '127.0.0.1').unref(), 'listening')
    const env = { MODEL_PORT: String((model.address() as AddressInfo).port) }
    const [seed, port] = [['--seed', `local:event-streams-chat-${process.pid}`], await freePort()]
    const workers = ['a', 'b'].map((id) => {
      const flags = ['--id', id, ...seed, '--model', 'test/examples/remote-model.js']
      return new Service(t, 'ai-chat/worker.js', flags, env)
    })
    const web = new Service(t, 'ai-chat/server.js', ['--id', 'web', ...seed, '--port', `${port}`])
    await Promise.all([...workers, web].map((one) => one.start()))
    const nginx = await startNginx(t, port)
    const page = await openPage(t, nginx.url)

    let text = ''
    const ask = async (): Promise<void> => {
      const before = answers.length
      text = ''
      await page.getByLabel('Question').fill('Why?')
      await page.getByRole('button', { name: 'Ask' }).click()
      await until(() => answers.length > before)
    }
    const streams = async (word: string): Promise<void> => {
      text += word
      answers.at(-1)!.write(`${word}\n`)
      await page.locator('[data-note^=running]').getByText(text, { exact: true }).waitFor()
      t.pass(`the page shows "${text}"`)
    }
    const finish = async (): Promise<void> => {
      answers.at(-1)!.end()
      await page
        .locator('li:last-child:not([data-note])')
        .getByText(text, { exact: true })
        .waitFor()
      await page.locator('[role=alert]:empty').waitFor({ state: 'attached' })
    }
    await ask()
    await streams('first')
    await staySilent(t, nginx)
    await streams('-silence')
    for (const signal of ['SIGTERM', 'SIGKILL'] as const) {
      await restart(web, signal, nginx, '/chat/default/changes')
      await streams(`-${signal}`)
    }
    await finish()
    t.equal(answers.length, 1, 'the model was called once')

    await Promise.all(workers.map((one) => one.stop()))
    await sleep(ABSENCE_MS)
    await page.getByRole('status').getByText('Connecting').waitFor()
    await Promise.all(workers.map((one) => one.start()))
    await page.getByRole('status').getByText('The chat is on').waitFor()
    await ask()
    await streams('absence')

    // Only the request for the answer fails, so no event about a change prompts the page to retry.
    await page.route('**/stream', (route) => route.fulfill({ status: 502 }), { times: 1 })
    await page.reload()
    await streams('-502')
    await finish()
  },
)
