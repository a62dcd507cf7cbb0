import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { Agent, get } from 'node:http'
import { connect } from 'node:net'
import { resolve } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import t, { type Test } from 'tap'
import '../support/children.js'
import { newKey } from '../../lib/index.js'
import { compileService } from './platforms/new-service.js'
import { project } from '../package/consumers/project.js'
import { freePort } from '../support/free-port.js'
import { NEWEST_NODE } from '../support/runtimes.js'
import { until } from '../support/until.js'
import { BLOCKS } from '../docs/blocks.js'

// Stops each kind of printed server under keep-alive clients. The file runs alone, because the clients
// must finish within the server's deadline.

const PAGE = 'docs/operations/deployment.md'
const DRAIN = BLOCKS.find(
  ({ savedAs, where }) => savedAs === 'drain.mjs' && where.startsWith(PAGE),
)!.code
const [, PROXY_ORDER] = /It uses `httpOnRing`.*?\| `(.*?)`/.exec(readFileSync(PAGE, 'utf8'))!
const PROXY = `import { createServer } from 'node:http'
  import { joinCluster } from 'gyre'
  import { httpOnRing, pathPart } from 'gyre/http'
  import { drain } from './drain.mjs'
  const cluster = await joinCluster({ bind: '127.0.0.1:0', seeds: [process.env.SEEDS] })
  const app = (request, response) => setTimeout(() => response.end('ok'), 20)
  const ring = cluster.ring('users', { slots: 16 })
  const server = createServer(httpOnRing(ring, { keyOf: pathPart(2) }, app))
  while (ring.peers.members.length === 0) await new Promise((resolve) => setTimeout(resolve, 50))
  server.listen(process.env.PORT, '127.0.0.1')
  process.on('SIGTERM', async () => { ${PROXY_ORDER} })`

const PROGRAMS: Record<string, (port: string, seed: string) => string[]> = {
  'the service of gyre init': () => ['main.js', '--store', 'memory'],
  'an example': (port, seed) => [
    resolve('examples/carts/server.js'),
    '--port',
    port,
    '--seed',
    seed,
  ],
  'a server with httpOnRing': () => ['proxy.mjs'],
}

/** Resolves with the status of a complete response, or with the code of an error. */
async function visit(port: number, user: number, agent: Agent): Promise<number | string> {
  try {
    const [response] = await once(
      get(`http://127.0.0.1:${port}/visits/u${user}`, { agent }),
      'response',
    )
    await text(response)
    return response.statusCode
  } catch (error) {
    return error.code
  }
}

/** Starts two processes, and returns the first. */
async function start(t: Test, node: string, name: string) {
  const files = { 'package.json': '{"type":"module"}', 'drain.mjs': DRAIN, 'proxy.mjs': PROXY }
  const cwd = project(t, { ...files, 'cluster.key': newKey() })
  compileService(cwd)
  const ports = [await freePort(), await freePort()]
  const SEEDS = `local:shutdown-${ports[0]}`
  const [child] = ports.map(String).map((PORT) => {
    const env = { PORT, SEEDS, TMPDIR: cwd }
    const one = spawn(node, PROGRAMS[name](PORT, SEEDS), { cwd, env, stdio: 'ignore' })
    t.teardown(() => one.kill('SIGKILL'))
    return one
  })
  for (const port of ports)
    await until(async () => (await visit(port, 0, new Agent())) === 200, 60_000)
  return { child, port: ports[0] }
}

t.test('every copy of the function that drains a server is the same', async (t) => {
  const bodyOf = (code: string) =>
    /function drain\(.*\n([^]*?)^}/m.exec(code)?.[1].replace('DRAIN_TIMEOUT_MS', '5_000')
  for (const file of ['examples/member.js', 'examples/new-service/src/main.ts'])
    t.equal(bodyOf(readFileSync(file, 'utf8')), bodyOf(DRAIN), file)
  for (const { code, where } of BLOCKS)
    if (bodyOf(code)) t.equal(bodyOf(code), bodyOf(DRAIN), where)
})

t.jobs = 3
for (const [version, node] of Object.entries({
  this: process.execPath,
  'the newest': NEWEST_NODE,
})) {
  for (const name of Object.keys(PROGRAMS)) {
    t.test(
      `${name} finishes its requests and exits on ${version} Node.js`,
      { skip: !node },
      async (t) => {
        const { child, port } = await start(t, node, name)
        // This client completes its request only after the signal, and then stays connected.
        const slow = connect(port, '127.0.0.1')
        const slowResponse = text(slow).catch(String)
        slow.write('GET /visits/slow HTTP/1.1\r\nhost: shop\r\n')
        const counts = Array(16).fill(0)
        const clients = counts.map(async (_, user) => {
          const agent = new Agent({ keepAlive: true, maxSockets: 1 })
          for (; ; counts[user]++) {
            const outcome = await visit(port, user, agent)
            if (outcome !== 200) return outcome
          }
        })
        await until(() => counts.every((count) => count > 5))
        const idle = new Agent({ keepAlive: true })
        await visit(port, 0, idle)
        const exited = once(child, 'exit')
        child.kill('SIGTERM')
        const late = sleep(1_000).then(() => visit(port, 0, idle))
        t.same(await Promise.all(clients), Array(16).fill('ECONNREFUSED'))
        slow.write('\r\n')
        t.match(await slowResponse, /^HTTP\/1.1 200/)
        t.equal(await late, 200, 'an idle connection can still be used')
        t.same(await exited, [0, null])
      },
    )
  }
}
