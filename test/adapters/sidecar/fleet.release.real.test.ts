import { spawn, spawnSync, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer as createHttp } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join as pathTo } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import t, { type Test } from 'tap'
import type { SlotContext } from '../../../lib/index.js'
import { LocalServiceHttpClient } from '../../../lib/adapters/sidecar/local-service-http-client.js'
import '../../support/children.js'
import { until } from '../../support/until.js'
import { freePort } from '../../support/free-port.js'

// Runs a Python service that has no cluster support, with a sidecar agent beside each instance.

const skip = spawnSync('python3', ['--version']).status !== 0 && 'python3 is not installed'

interface ServiceInstance {
  readonly id: string
  readonly port: number
  /** Port of the agent's admin server. */
  readonly observe: number
  readonly agent: ChildProcess
  readonly service: ChildProcess
  /** Path of the agent's configuration file. */
  readonly path: string
  /** The events that the agent has printed. */
  readonly said: Record<string, any>[]
}

class SidecarFleet {
  readonly copies: ServiceInstance[] = []
  private readonly folder = mkdtempSync(pathTo(tmpdir(), 'gyre-sidecar-'))
  private readonly t: Test

  constructor(t: Test) {
    this.t = t
    t.teardown(() => rmSync(this.folder, { recursive: true }))
    const script = `#!/bin/sh\ncat >> ${this.folder}/events\n`
    writeFileSync(pathTo(this.folder, 'script'), script, { mode: 0o755 })
  }

  get log(): string {
    return readFileSync(pathTo(this.folder, 'events'), 'utf8')
  }

  /**
   * Starts a service instance and its agent. `timeout` applies to health checks, which can take
   * seconds on a busy machine.
   */
  async start(id: string, timeout = '20s'): Promise<ServiceInstance> {
    const [port, listen, bind] = [await freePort(), await freePort(), await freePort()]
    const observe = await freePort()
    const service = spawn('python3', ['examples/sidecar/counter.py', `${port}`], {
      stdio: 'inherit',
    })
    const seeds = this.copies.map(({ said }) => said[0].endpoint)
    const script = pathTo(this.folder, 'script')
    const config = readFileSync('examples/sidecar/gyre.yaml', 'utf8')
      .replace(/^id: .*/m, `id: ${id}`)
      .replace(/^bind: .*/m, `bind: 127.0.0.1:${bind}`)
      .replace(/^seed: .*/m, `seed: [${seeds.join()}]\nnotice: 1\nevents: ${script}`)
      .replace('profile:', `observe: 127.0.0.1:${observe}\nprofile:`)
      .replace('health: /healthz', `health: { path: /healthz, timeout: ${timeout} }`)
      .replace('127.0.0.1:300${N}', `127.0.0.1:${port}`)
      .replace('127.0.0.1:808${N}', `127.0.0.1:${listen}`)
    const path = pathTo(this.folder, `${id}.yaml`)
    writeFileSync(path, config)
    this.t.teardown(() => service.kill('SIGKILL'))
    const copy = { id, port: listen, observe, service, path, ...(await this.agentOf(path)) }
    this.copies.push(copy)
    return copy
  }

  /**
   * Starts an agent with the given configuration file, and resolves when it has joined the cluster.
   */
  async agentOf(path: string): Promise<Pick<ServiceInstance, 'agent' | 'said'>> {
    const args = ['dist/lib/cli/main.js', 'agent', '--json', '--config', path]
    const agent = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] })
    const said: Record<string, any>[] = []
    agent.stdout.on('data', (text) => {
      for (const line of String(text).trim().split('\n')) {
        const event = JSON.parse(line)
        // Keep the ready event at index 0, because callers read the member's endpoint from it.
        if (event.event === 'ready') said.unshift(event)
        else said.push(event)
      }
    })
    this.t.teardown(() => agent.kill('SIGKILL'))
    await until(() => said[0]?.event === 'ready')
    return { agent, said }
  }
}

interface CountResponse {
  readonly user: string
  readonly count: number
  readonly port: number
}

async function count({ port }: ServiceInstance, user: string): Promise<CountResponse> {
  const answer = await fetch(`http://127.0.0.1:${port}/count`, { headers: { 'x-user': user } })
  if (answer.status !== 200) throw new Error(`${answer.status}: ${await answer.text()}`)
  return (await answer.json()) as CountResponse
}

t.test('every agent returns consistent counts during a rolling restart', { skip }, async (t) => {
  const fleet = new SidecarFleet(t)
  for (const id of ['one', 'two', 'three']) await fleet.start(id)
  const { copies } = fleet
  const users = Array.from({ length: 12 }, (_, i) => `user ${i}`)
  const counts = new Map(users.map((user) => [user, 0]))
  const wrong: string[] = []
  const run = { over: false, asked: 0 }
  const client = async (user: string): Promise<void> => {
    for (let i = 0; !run.over; i++) {
      const wanted = counts.get(user)! + 1
      const said = await count(copies[i % copies.length], user).catch(String)
      counts.set(user, wanted)
      run.asked++
      if (typeof said === 'string' || said.count !== wanted) {
        wrong.push(`${user}, ${wanted}: ${JSON.stringify(said)}`)
      }
      await sleep(50)
    }
  }
  const clients = users.map((user) => client(user))
  await sleep(700)
  for (const id of ['one', 'two']) {
    const [leaving] = copies
    const ended = once(leaving.agent, 'exit')
    leaving.agent.kill('SIGTERM')
    // A load balancer keeps sending requests to the agent until it notices that the agent is no
    // longer ready.
    await sleep(700)
    copies.shift()
    await ended
    leaving.service.kill('SIGKILL')
    await fleet.start(`${id} again`)
    await sleep(700)
  }
  run.over = true
  await Promise.all(clients)
  if (wrong.length > 0) t.comment(fleet.log)
  t.same(wrong, [])
  t.ok(run.asked > 400, `${run.asked} requests`)
  const ports = await Promise.all(users.map(async (user) => (await count(copies[0], user)).port))
  t.ok(new Set(ports).size > 1, 'several agents respond')
  t.match(fleet.log, /"event":"serving"/)
  t.match(fleet.log, /"event":"left"/)
})

t.test(
  'a running service keeps its state when its agent crashes and restarts',
  { skip },
  async (t) => {
    const fleet = new SidecarFleet(t)
    const [one, two] = [await fleet.start('one'), await fleet.start('two')]
    const users = Array.from({ length: 12 }, (_, i) => `user ${i}`)
    const counts = (): Promise<CountResponse[]> =>
      Promise.all(users.map((user) => count(one, user)))
    await until(async () => new Set((await counts()).map(({ port }) => port)).size === 2)
    const before = await counts()
    two.agent.kill('SIGKILL')
    await once(two.agent, 'exit')
    await fleet.agentOf(two.path)
    await until(async () => {
      const ring = await fetch(`http://127.0.0.1:${two.observe}/rings/service`)
      const { settled, shares } = (await ring.json()) as any
      return settled && shares.every(({ owned }: { readonly owned: number }) => owned > 0)
    })
    const after = await counts()
    t.same(
      after.map((said) => said.count),
      before.map((said) => said.count + 1),
    )
  },
)

t.test('an unhealthy service receives no requests until it recovers', { skip }, async (t) => {
  const fleet = new SidecarFleet(t)
  const [one, two] = [await fleet.start('one'), await fleet.start('two', '1s')]
  await until(async () => {
    const said = await Promise.all([1, 2, 3, 4, 5, 6, 7].map((i) => count(one, `${i}`)))
    return new Set(said.map(({ port }) => port)).size === 2
  })
  two.service.kill('SIGSTOP')
  const ports = async (): Promise<number> => {
    const asked = [1, 2, 3, 4, 5, 6, 7].map((i) => count(one, `${i}`).catch(() => ({ port: 0 })))
    return new Set((await Promise.all(asked)).map(({ port }) => port)).size
  }
  await until(async () => (await ports()) === 1)
  two.service.kill('SIGCONT')
  await until(async () => (await ports()) === 2)
})

/**
 * Returns a short path for a Unix socket. A path in `t.testdir()` would be truncated to 108 bytes,
 * and the socket would then remain outside the folder and break the next run.
 */
function socketPath(t: Test): string {
  const folder = mkdtempSync(pathTo(tmpdir(), 'gyre-socket-'))
  t.teardown(() => rmSync(folder, { recursive: true }))
  return pathTo(folder, 'app.sock')
}

t.test('a service can listen on a Unix socket', async (t) => {
  const path = socketPath(t)
  const behind = createHttp((asked, response) => response.end(`${asked.headers['gyre-slot']}`))
  behind.listen(path)
  await once(behind, 'listening')
  const here = new LocalServiceHttpClient(`unix:${path}`)
  t.same(await here.health('/', 1_000), { is: 'healthy' })
  t.equal(String(Buffer.from(await here.callSlotHook('/', { slot: 1, token: '2' }))), 'undefined')
  const own = { slot: 7, token: '1' } as SlotContext
  const front = createHttp((...exchange) => void here.answer(...exchange, own)).listen(
    0,
    '127.0.0.1',
  )
  await once(front, 'listening')
  const { port } = front.address() as AddressInfo
  t.equal(await (await fetch(`http://127.0.0.1:${port}/`)).text(), '7')
  here.close()
  for (const server of [front, behind]) {
    server.close()
    server.closeAllConnections()
  }
})

t.test('a connection to a Unix socket with a full accept queue is retried', async (t) => {
  const path = socketPath(t)
  const code = `require('http').createServer((_, r) => r.end('well')).listen({ path: ${JSON.stringify(path)}, backlog: 1 }, () => console.log())`
  // Inherit stderr, so that the reason is visible if the child cannot listen.
  const child = spawn(process.execPath, ['-e', code], { stdio: ['ignore', 'pipe', 'inherit'] })
  t.teardown(() => child.kill('SIGKILL'))
  await once(child.stdout, 'data')
  const here = new LocalServiceHttpClient(`unix:${path}`)
  t.teardown(() => here.close())
  child.kill('SIGSTOP')
  const asked = Array.from({ length: 8 }, () => here.callSlotHook('/', { slot: 1, token: '2' }))
  setTimeout(() => child.kill('SIGCONT'), 100)
  t.same(
    (await Promise.all(asked)).map(String).map((text) => text.length > 0),
    asked.map(() => true),
  )
  child.kill('SIGSTOP')
  const late = Array.from({ length: 20 }, () => here.health('/', 1_000))
  const is = (await Promise.all(late)).map((health) => health.is)
  t.ok(is.includes('silent'), 'the retries stop at the timeout')
})
