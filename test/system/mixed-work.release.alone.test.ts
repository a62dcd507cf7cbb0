import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { startMember } from './busy-deploy/rolling-restart.js'

const KEYS = 12
/** The time after which the client of a quick request gives up. */
const PATIENCE_MS = 10_000
/** Each kind of work has its own HTTP method and route. A leave may give up the polls and the jobs. */
const WORK = {
  quick: { method: 'PUT', ms: 0, everyMs: 25 },
  slow: { method: 'POST', ms: 3_000, everyMs: 500 },
  poll: { method: 'GET', ms: 30_000, everyMs: 2_500 },
  job: { method: 'POST', ms: 120_000, everyMs: 15_000 },
}

async function checkMixedWork(t, layer) {
  const settings = { build: process.cwd(), layer, keys: randomBytes(32).toString('base64') }
  const [members, faults, failures, quickRequests] = [[], [], [], []]
  const acknowledged = Array(KEYS).fill(0)
  const end = new AbortController()
  const start = async () => {
    const seeds = members.map(({ endpoint }) => endpoint)
    members.push(await startMember(t, { ...settings, seeds }, (fault) => faults.push(fault)))
  }
  const call = async (path, options, { port } = sender) => {
    const response = await fetch(`http://127.0.0.1:${port}/${path}`, options)
    const body = await response.text()
    if (!response.ok) throw new Error(`${response.status}: ${body}`)
    return Number(body)
  }
  const send = (key, { method, ms }) => {
    if (ms > 0) {
      const options = {
        method,
        headers: { 'timeout-ms': `${2 * ms + 60_000}` },
        signal: end.signal,
      }
      return void call(`${key}/${ms}`, options).then(
        () => method === 'POST' && acknowledged[key]++,
        () => {},
      )
    }
    const signal = AbortSignal.timeout(PATIENCE_MS)
    // A route keeps one sender's requests for a key in order, so a quick request can wait behind a held
    // request of its sender. Only the ring's default timeout allows for that wait.
    const requests = [
      call(key, { method, signal: layer === 'http' ? signal : undefined }),
      call(key, { method, signal }, otherSender),
    ]
    const outcomes = requests.map((request) =>
      request.then(
        () => acknowledged[key]++,
        ({ message }) => failures.push(message),
      ),
    )
    quickRequests.push(...outcomes)
  }

  while (members.length < 3) await start().then(() => sleep(2_000))
  const [otherSender, leaver, sender] = members
  const timers = Object.values(WORK).map((work) => {
    let sent = 0
    return setInterval(() => send(sent++ % KEYS, work), work.everyMs)
  })
  t.teardown(() => (timers.forEach(clearInterval), end.abort()))
  await sleep(WORK.poll.ms + 5_000)

  await start()
  await sleep(45_000)
  t.same(failures.splice(0).slice(0, 5), [], 'no quick request fails during the join')

  leaver.child.kill('SIGTERM')
  t.same(await once(leaver.child, 'exit'), [0, null])
  await sleep(5_000)
  timers.forEach(clearInterval)
  await Promise.all(quickRequests)
  t.same(failures.slice(0, 5), [], 'no quick request fails during the leave')
  t.comment(`${quickRequests.length} quick requests`)

  // A write that was given up may have been counted too, so a count may exceed the acknowledged writes.
  const expected = [...acknowledged]
  const counts = await Promise.all(expected.map((_, key) => call(key, { method: 'PUT' })))
  t.ok(
    counts.every((count, key) => count > expected[key]),
    'no acknowledged write is lost',
  )
  t.same(
    faults.filter((fault) => fault.startsWith('STATE_LOST')),
    [],
  )
}

t.setTimeout(300_000)
t.jobs = 2
for (const layer of ['http', 'route']) {
  const title = `a join and a leave fail no quick ${layer} request beside polls and long jobs`
  t.test(title, { timeout: 300_000 }, (t) => checkMixedWork(t, layer))
}
