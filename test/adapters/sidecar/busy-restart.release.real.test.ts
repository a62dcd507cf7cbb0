import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { startAgent } from '../../support/agent.js'
import { freePort } from '../../support/free-port.js'

const HANDLER_MS = 8_000

t.setTimeout(300_000)
t.test('a rolling restart of agents fails no request of 8 s', { timeout: 300_000 }, async (t) => {
  const folder = t.testdir()
  writeFileSync(`${folder}/key`, randomBytes(32).toString('base64'), { mode: 0o600 })
  const service = createServer((_, response) => setTimeout(() => response.end('done'), HANDLER_MS))
  await once(service.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => service.close().closeAllConnections())
  const [agents, requests] = [[], []]
  const start = async (id) => {
    const url = `http://127.0.0.1:${service.address().port}`
    const listen = `127.0.0.1:${await freePort()}`
    const config = { 'key-file': `${folder}/key`, service: { url, listen, key: 'path 1' } }
    writeFileSync(`${folder}/${id}.yaml`, JSON.stringify(config))
    const seeds = agents.flatMap(({ endpoint }) => ['--seed', endpoint])
    const agent = await startAgent(t, id, ['--config', `${folder}/${id}.yaml`, ...seeds])
    while (!(await fetch(`http://${listen}/`).catch(() => {}))) await sleep(100)
    agents.push({ ...agent, listen })
  }
  const post = () => {
    const url = `http://${agents[requests.length % agents.length].listen}/${requests.length % 13}`
    const body = fetch(url, { method: 'POST' }).then((response) => response.text())
    requests.push(body.catch((error) => `${error.cause ?? error}`))
  }

  for (const id of ['a', 'b', 'c']) await start(id)
  const load = setInterval(post, 100)
  t.teardown(() => clearInterval(load))
  for (const id of ['d', 'e', 'f']) {
    await sleep(HANDLER_MS)
    const { child } = agents.shift()
    // A request in transit would be reset, so the load balancer stops first.
    await sleep(500)
    child.kill('SIGTERM')
    t.same(await once(child, 'exit'), [0, null])
    await start(id)
  }
  clearInterval(load)
  t.same(new Set(await Promise.all(requests)), new Set(['done']), `${requests.length} requests`)
})
