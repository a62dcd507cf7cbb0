import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { gunzipSync } from 'node:zlib'
import t, { type Test } from 'tap'
import { project, run } from '../package/consumers/project.js'
import { isSoak } from '../support/soak.js'
import { BLOCKS } from './blocks.js'

// Runs the recipes of docs/guides/entity-faults.md with the real packages. Sentry sends its events to
// a server on the loopback interface.

const MEMBER = `
import { once } from 'node:events'
import { joinCluster } from 'gyre'
import { Entity, entities, memoryStore } from 'gyre/entities'

const throwSoon = (message) => setTimeout(() => { throw new Error(message) })
class Order extends Entity {
  state = 0
  async place(kind) {
    if (kind === 'rejection') Promise.reject(new Error(kind))
    else throwSoon(kind)
    await once(cluster, 'fault')
    this.state++
  }
  read() {
    return this.state
  }
}
const cluster = await joinCluster({ bind: '127.0.0.1:0' })
const orders = entities(cluster, 'orders', Order, { store: memoryStore() })
orders.ring.beforeLeave(() => console.log('leaving'))
`
const STRAY_ERRORS = `
for (const kind of ['rejection', 'exception']) {
  await orders.get(kind).place(kind).catch(() => {})
  console.log(kind, await orders.get(kind).read() ? 'committed' : 'rolled back')
}`
const CRASH = "throwSoon('fatal')"

const recipe = (name: string): string => BLOCKS.find(({ code }) => code.includes(`'${name}'`))!.code

/** Runs a member followed by `parts`, and resolves with its output and with Sentry's reports. */
async function runMember(t: Test, ...parts: string[]) {
  const reported: string[] = []
  const sentry = createServer(async (request, response) => {
    const body = await buffer(request)
    const text = String(request.headers['content-encoding'] === 'gzip' ? gunzipSync(body) : body)
    for (const line of text.trim().split('\n')) {
      const { exception } = JSON.parse(line)
      if (exception !== undefined) reported.push(exception.values[0].value)
    }
    response.end()
  }).listen(0, '127.0.0.1')
  t.teardown(() => sentry.close())
  await once(sentry, 'listening')
  const env = { SENTRY_DSN: `http://key@127.0.0.1:${(sentry.address() as AddressInfo).port}/1` }
  const cwd = project(t, { 'member.mjs': [MEMBER, ...parts].join('\n') })
  const running = run(process.execPath, ['member.mjs'], { cwd, env })
  const { code = 0, stdout, stderr } = await running.catch((error) => error)
  const printed: string[] = stderr.match(/(?<=^Error: ).*/gm) ?? []
  return { code, lines: stdout.trim().split('\n'), printed, reported: reported.sort() }
}

t.test('Sentry reports the contained errors, and the crash that follows them', async (t) => {
  t.same(await runMember(t, recipe('@sentry/node'), STRAY_ERRORS, CRASH), {
    code: 1,
    lines: ['rejection committed', 'exception rolled back'],
    printed: ['rejection', 'fatal', 'fatal'],
    reported: ['exception', 'fatal', 'rejection'],
  })
})

t.test('close-with-grace ignores contained errors, and leaves on a signal', async (t) => {
  const signal = "process.kill(process.pid, 'SIGTERM')"
  const { code, lines } = await runMember(t, recipe('close-with-grace'), STRAY_ERRORS, signal)
  t.same([code, ...lines], [0, 'rejection rolled back', 'exception rolled back', 'leaving'])
})

if (isSoak) {
  t.test('with both recipes, a crash is reported once and is not a graceful exit', async (t) => {
    const result = await runMember(t, recipe('@sentry/node'), recipe('close-with-grace'), CRASH)
    t.same(result, { code: 1, lines: [''], printed: ['fatal'], reported: ['fatal'] })
  })

  t.test('without the recipe, gyre prints the crash that Sentry misses', async (t) => {
    const defaults = "import { init } from '@sentry/node'; init()"
    const { code, printed, reported } = await runMember(t, defaults, STRAY_ERRORS, CRASH)
    t.same([code, printed.includes('fatal'), reported.includes('fatal')], [1, true, false])
  })
}
