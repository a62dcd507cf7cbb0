import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { Agent, get } from 'node:http'
import { resolve } from 'node:path'
import { text } from 'node:stream/consumers'
import t, { type Test } from 'tap'
import '../support/children.js'
import { newKey } from '../../lib/index.js'
import { compileService } from './platforms/new-service.js'
import { project } from '../package/consumers/project.js'
import { freePort } from '../support/free-port.js'
import { until } from '../support/until.js'

// Stops each kind of printed server under keep-alive clients. The file runs alone, because the clients
// must finish within the server's deadline.

const PROGRAMS: Record<string, (port: string, seed: string) => string[]> = {
  'the service of gyre init': () => ['main.js', '--store', 'memory'],
  'an example': (port, seed) => [
    resolve('examples/carts/server.js'),
    '--port',
    port,
    '--seed',
    seed,
  ],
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
async function start(t: Test, name: string) {
  const files = { 'package.json': '{"type":"module"}' }
  const cwd = project(t, { ...files, 'cluster.key': newKey() })
  compileService(cwd)
  const ports = [await freePort(), await freePort()]
  const SEEDS = `local:shutdown-${ports[0]}`
  const [child] = ports.map(String).map((PORT) => {
    const env = { PORT, SEEDS, TMPDIR: cwd }
    const one = spawn(process.execPath, PROGRAMS[name](PORT, SEEDS), { cwd, env, stdio: 'ignore' })
    t.teardown(() => one.kill('SIGKILL'))
    return one
  })
  for (const port of ports)
    await until(async () => (await visit(port, 0, new Agent())) === 200, 60_000)
  return { child, port: ports[0] }
}

t.jobs = 3
for (const name of Object.keys(PROGRAMS)) {
  t.test(`${name} finishes its requests and exits`, async (t) => {
    const { child, port } = await start(t, name)
    const counts = Array(16).fill(0)
    const clients = counts.map(async (_, user) => {
      const agent = new Agent({ keepAlive: true, maxSockets: 1 })
      for (; ; counts[user]++) {
        const outcome = await visit(port, user, agent)
        if (outcome !== 200) return outcome
      }
    })
    await until(() => counts.every((count) => count > 5))
    // An idle connection must not prevent the exit.
    await visit(port, 0, new Agent({ keepAlive: true }))
    const exited = once(child, 'exit')
    child.kill('SIGTERM')
    t.same(await Promise.all(clients), Array(16).fill('ECONNREFUSED'))
    t.same(await exited, [0, null])
  })
}
