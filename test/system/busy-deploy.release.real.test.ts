import { fork } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import '../support/children.js'

// Restarts three real processes in turn, while slow handlers keep their slots busy.

const [KEYS, REQUEST_INTERVAL_MS] = [12, 25]
/** The service with handlers of 8 s sets the timeouts that the manual of 0.6.0 prescribed. */
const SERVICES = [
  { handlerMs: 2_000, settings: {} },
  { handlerMs: 8_000, settings: { timeoutMs: 20_000, drainMs: 20_000, leaveMs: 45_000 } },
  { handlerMs: 20_000, minMs: 5_000, settings: { slowestMs: 20_000 } },
]

/** The process manager kills a member after this time. */
const graceMsOf = ({ slowestMs }) => (slowestMs ? 2 * slowestMs + 10_000 : 600_000)

t.setTimeout(600_000)
t.jobs = SERVICES.length
for (const { handlerMs, minMs = 0, settings } of SERVICES) {
  const title = `a rolling restart with handlers of ${handlerMs} ms fails no request and loses no state`
  t.test(title, { timeout: 600_000 }, async (t) => {
    const keys = randomBytes(32).toString('base64')
    const [members, problems, requests] = [[], [], []]
    const acknowledged = Array(KEYS).fill(0)
    const start = async () => {
      const seeds = members.map(({ endpoint }) => endpoint)
      const args = [JSON.stringify({ ...settings, keys, seeds })]
      const child = fork('test/system/busy-deploy/member.js', args, { execArgv: [] })
      t.teardown(() => child.kill('SIGKILL'))
      child.on('message', ({ fault }) => fault && problems.push(fault))
      const [address] = await once(child, 'message')
      members.push({ child, ...address })
    }
    const call = (path, method = 'GET') => {
      const { port } = members[requests.length % members.length]
      return fetch(`http://127.0.0.1:${port}/${path}`, { method })
    }
    const addItem = async () => {
      const key = Math.floor(Math.random() * KEYS)
      const ms = Math.random() < 0.5 ? handlerMs : minMs + Math.random() * (handlerMs - minMs)
      const response = await call(`${key}/${ms}`, 'POST')
      const text = await response.text()
      if (response.ok) acknowledged[key]++
      else problems.push(`${response.status}: ${text}`)
    }

    while (members.length < 3) await start().then(() => sleep(2_000))
    const load = setInterval(() => {
      requests.push(addItem().catch((error) => problems.push(`${error.cause ?? error}`)))
    }, REQUEST_INTERVAL_MS)
    t.teardown(() => clearInterval(load))
    for (let restarts = 0; restarts < 3; restarts++) {
      // With `slowestMs`, each leave overlaps the handoffs to the previous member's successor.
      await sleep(settings.slowestMs ? handlerMs / 2 : 2 * handlerMs)
      const { child } = members.shift()
      child.kill('SIGTERM')
      const stoppedAt = Date.now()
      const kill = setTimeout(() => child.kill('SIGKILL'), graceMsOf(settings))
      t.same(await once(child, 'exit'), [0, null])
      clearTimeout(kill)
      t.comment(`the stop took ${Date.now() - stoppedAt} ms`)
      await start()
    }
    await sleep(Math.min(5 * handlerMs, 40_000))
    clearInterval(load)
    await Promise.all(requests)

    t.same(problems.slice(0, 5), [], `none of ${requests.length} requests fails, without a fault`)
    const counts = acknowledged.map(async (_, key) => Number(await (await call(key)).text()))
    t.same(await Promise.all(counts), acknowledged, 'every item is counted once')
  })
}
