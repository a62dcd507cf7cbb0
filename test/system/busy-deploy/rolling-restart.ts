import { fork } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { connect } from 'node:http2'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import '../../support/children.js'

const [KEYS, REQUEST_INTERVAL_MS] = [12, 25]

async function callHttp2(url, method) {
  const { origin, pathname } = new URL(url)
  // The stream receives the errors of its session too.
  const session = connect(origin).on('error', () => {})
  const stream = session.request({ ':path': pathname, ':method': method }).end()
  const [headers] = await once(stream, 'response')
  const body = await text(stream).finally(() => session.close())
  return new Response(body, { status: headers[':status'] })
}

/** Starts a process, and resolves with its addresses once it listens. */
export async function startMember(t, settings, onFault) {
  const args = [JSON.stringify(settings)]
  const child = fork('test/system/busy-deploy/member.js', args, { execArgv: [] })
  t.teardown(() => child.kill('SIGKILL'))
  child.on('message', ({ fault }) => fault && onFault(fault))
  const [address] = await once(child, 'message')
  return { child, ...address }
}

/**
 * Restarts three real processes in turn, while slow handlers keep their slots busy. `builds` has the
 * folders of the first and the later processes. The process manager kills a member after `graceMs`.
 */
export async function checkRollingRestart(t, service): Promise<void> {
  const { handlerMs, minMs = 0, layer = 'http', settings = {}, graceMs = 30_000 } = service
  const { builds: [oldBuild, newBuild] = [process.cwd(), process.cwd()], gapMs = 2 * handlerMs } =
    service
  const keys = randomBytes(32).toString('base64')
  const [members, problems, requests] = [[], [], []]
  const acknowledged = Array(KEYS).fill(0)
  const start = async (build) => {
    const seeds = members.map(({ endpoint }) => endpoint)
    const options = { ...settings, build, layer, keys, seeds }
    members.push(await startMember(t, options, (fault) => problems.push(fault)))
  }
  const call = (path, method = 'GET') => {
    const url = `http://127.0.0.1:${members[requests.length % members.length].port}/${path}`
    return layer === 'http2' ? callHttp2(url, method) : fetch(url, { method })
  }
  const addItem = async () => {
    const key = Math.floor(Math.random() * KEYS)
    const ms = Math.random() < 0.5 ? handlerMs : minMs + Math.random() * (handlerMs - minMs)
    const response = await call(`${key}/${ms}`, 'POST')
    const body = await response.text()
    if (response.ok) acknowledged[key]++
    else problems.push(`${response.status}: ${body}`)
  }

  while (members.length < 3) await start(oldBuild).then(() => sleep(2_000))
  const load = setInterval(() => {
    requests.push(addItem().catch((error) => problems.push(`${error.cause ?? error}`)))
  }, REQUEST_INTERVAL_MS)
  t.teardown(() => clearInterval(load))
  for (let restarts = 0; restarts < 3; restarts++) {
    await sleep(gapMs)
    const { child } = members.shift()
    // A request in transit would be reset, so the load balancer stops first.
    await sleep(500)
    child.kill('SIGTERM')
    const stoppedAt = Date.now()
    const kill = setTimeout(() => child.kill('SIGKILL'), graceMs)
    t.same(await once(child, 'exit'), [0, null])
    clearTimeout(kill)
    t.comment(`the stop took ${Date.now() - stoppedAt} ms`)
    await start(newBuild)
  }
  await sleep(Math.min(5 * handlerMs, 40_000))
  clearInterval(load)
  await Promise.all(requests)

  t.comment(`${problems.length} problems in ${requests.length} requests`)
  t.same(problems.slice(0, 5), [], `none of ${requests.length} requests fails, without a fault`)
  const counts = acknowledged.map(async (_, key) => Number(await (await call(key)).text()))
  t.same(await Promise.all(counts), acknowledged, 'every item is counted once')
}
