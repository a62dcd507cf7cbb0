import { spawn, spawnSync, type ChildProcess } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { once } from 'node:events'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { WebSocket } from 'undici'
import { startExample, stopExample, type ExampleProcess } from '../support/example-process.js'
import { raw } from '../support/raw.js'
import { until } from '../support/until.js'
import { freePort } from '../support/free-port.js'

// Runs the examples as real processes, as users do, and kills some of the processes.

t.test('chat: a room moves to another process together with its history', async (t) => {
  const seed = ['--seed', `local:chat-${process.pid}`]
  const ids = ['c0', 'c1', 'c2']
  const all = await Promise.all(
    ids.map((id) => startExample('chat/server.js', ['--id', id, ...seed])),
  )
  t.teardown(() => all.forEach(({ child }) => child.kill('SIGKILL')))
  // A connection is also closed if the room moves while the processes are starting.
  const enter = async ({ ready }: ExampleProcess) => {
    for (;;) {
      const socket = new WebSocket(`ws://127.0.0.1:${ready.port}/rooms/tea`)
      const closed = once(socket, 'close')
      const [{ data }] = await Promise.race([once(socket, 'message'), closed])
      if (data !== undefined) return { socket, closed, ...JSON.parse(data) }
    }
  }
  const messages = ['hello', 'hi'].map((text) => ({ id: text, text }))
  let room = await enter(all[0])
  while (room.history.length < messages.length) {
    for (const message of [messages[0], ...messages]) room.socket.send(JSON.stringify(message))
    room = await enter(all[0])
  }
  const { owner, closed } = room
  const [leaving] = all.splice(ids.indexOf(owner), 1)
  await stopExample(leaving)
  t.match(await closed, [{ code: 1012 }])
  const again = await enter(all[0])
  t.same(again.history, messages, 'a message that was sent twice is kept once')
  again.socket.send('not JSON')
  t.match(await once(again.socket, 'close'), [{ code: 1008 }])
})

t.test('carts: a rolling restart loses no in-memory state', async (t) => {
  const all: ExampleProcess[] = []
  t.teardown(() => all.forEach(({ child }) => child.kill('SIGKILL')))
  const start = async (): Promise<ExampleProcess> => {
    const seeds = all.flatMap(({ ready }) => ['--seed', ready.endpoint])
    const args = ['--id', `c${all.length}`, '--profile', 'local', ...seeds]
    const one = await startExample('carts/server.js', args)
    all.push(one)
    return one
  }
  const open = [await start(), await start(), await start()]
  const bought = new Map<string, number>()
  const failures: string[] = []
  const restarting = { over: false }
  const shop = async (customer: string): Promise<void> => {
    for (let i = 0; !restarting.over; i++) {
      const { port } = open[i % open.length].ready
      const answer = await fetch(`http://127.0.0.1:${port}/${customer}/apples`, { method: 'POST' })
      if (answer.ok) bought.set(customer, (bought.get(customer) ?? 0) + 1)
      else failures.push(await answer.text())
      await sleep(20)
    }
  }
  const customers = Array.from({ length: 40 }, (_, i) => `customer-${i}`)
  const shopping = customers.map(shop)
  for (const old of open.slice()) {
    open.push(await start())
    await sleep(300)
    open.splice(open.indexOf(old), 1)
    // Let in-flight requests finish before stopping the process, as a load balancer would.
    await sleep(100)
    await stopExample(old)
  }
  restarting.over = true
  await Promise.all(shopping)
  t.same(failures, [])
  for (const customer of customers) {
    const cart = await fetch(`http://127.0.0.1:${open[0].ready.port}/${customer}`)
    t.same(await cart.json(), { apples: bought.get(customer) })
  }
  for (const one of open) await stopExample(one)
})

/**
 * Extracts the programs from README.md into a new project folder, and replaces their port numbers.
 * Returns the folder.
 */
function programsOf(t: Test, ports: Readonly<Record<string, number>>): string {
  const folder = mkdtempSync(join(tmpdir(), 'gyre-readme-'))
  t.teardown(() => rmSync(folder, { recursive: true }))
  mkdirSync(join(folder, 'node_modules'))
  symlinkSync(process.cwd(), join(folder, 'node_modules', 'gyre'))
  const text = readFileSync('README.md', 'utf8')
  const programs = /[Ss]ave\sthis\sas\s`([\w.]+\.mjs)`[^]*?```js\n([^]*?)```/g
  for (const [, name, code] of text.matchAll(programs)) {
    writeFileSync(
      join(folder, name),
      code.replaceAll(/\b7\d0\d\b/g, (port) => `${ports[port]}`),
    )
  }
  return folder
}

/** Starts a Node.js program, and collects the lines that it prints. */
function started(
  t: Test,
  cwd: string,
  ...args: string[]
): { child: ChildProcess; lines: string[] } {
  const child = spawn(process.execPath, args, { cwd, stdio: ['ignore', 'pipe', 'inherit'] })
  t.teardown(() => child.kill('SIGKILL'))
  const lines: string[] = []
  createInterface({ input: child.stdout }).on('line', (line) => void lines.push(line))
  return { child, lines }
}

t.test('the programs in the README behave as described', async (t) => {
  const ports: Record<string, number> = {}
  for (const port of [7001, 7002]) ports[port] = await freePort()
  const folder = programsOf(t, ports)

  t.test('members.mjs: the surviving process lists only itself', async (t) => {
    const addresses = Object.values(ports).map((port) => `127.0.0.1:${port}`)
    const both = addresses.map((address) => started(t, folder, 'members.mjs', address))
    await until(() => {
      return both.every(({ lines }) => addresses.every((one) => lines.at(-1)?.includes(one)))
    }, 60_000)
    const [victim, survivor] = both
    victim.child.kill('SIGKILL')
    await until(() => !survivor.lines.at(-1)!.includes(addresses[0]), 60_000)
    t.equal(survivor.lines.at(-1), `alive: ${addresses[1]}`)
    survivor.child.kill('SIGKILL')
    await once(survivor.child, 'exit')
  })

  t.test('partition.mjs: the check fails repeatably, and passes with a quorum', async (t) => {
    const run = () =>
      spawnSync(process.execPath, ['partition.mjs'], { cwd: folder, encoding: 'utf8' })
    const [first, second] = [run(), run()]
    t.match(first, { status: 1, stderr: /"ann" has 2 owners[^]*seed 1:/ })
    t.equal(second.stderr, first.stderr)
    const [, remedy] = /Change\sthe\smode\sto\s`([^`]+)`/.exec(readFileSync('README.md', 'utf8'))!
    const file = join(folder, 'partition.mjs')
    writeFileSync(file, readFileSync(file, 'utf8').replace("{ mode: 'available' }", remedy))
    const { status, stderr } = run()
    t.equal(status, 0, stderr)
  })

  t.test('carts.mjs: the surviving process continues with the next number', async (t) => {
    const start = (port: string) => started(t, folder, 'carts.mjs', `127.0.0.1:${ports[port]}`)
    const first = start('7001')
    await until(() => first.lines.length > 0, 60_000)
    t.equal(first.lines[0], 'items in the cart: 1', 'the first process serves alone')
    const both = [first, start('7002')]
    const counts = (): string[] =>
      both.flatMap(({ lines }) => lines.map((line) => line.split(': ')[1]))
    const [victim, survivor] = both
    await until(() => both.every(({ lines }) => lines.length >= 2), 60_000)
    const printed = victim.lines.length
    // The victim is killed just after a call, so that none of its calls is in flight.
    await until(() => victim.lines.length > printed)
    victim.child.kill('SIGKILL')
    const total = counts().length + 3
    await until(() => counts().length >= total, 60_000)
    const numbers = counts()
      .map(Number)
      .toSorted((a, b) => a - b)
    t.same(
      numbers,
      numbers.map((_, index) => index + 1),
    )
    survivor.child.kill('SIGKILL')
    await once(survivor.child, 'exit')
  })

  t.test('jobs.mjs: the surviving process takes over all jobs', async (t) => {
    const jobs = ({ lines }: { lines: string[] }): number => {
      const count = (end: string): number => lines.filter((line) => line.endsWith(end)).length
      return count('runs here') - count('goes to another process')
    }
    const one = started(t, folder, 'jobs.mjs', `127.0.0.1:${ports[7001]}`)
    await until(() => jobs(one) === 8)
    const two = started(t, folder, 'jobs.mjs', `127.0.0.1:${ports[7002]}`)
    await until(() => jobs(two) > 0 && jobs(one) + jobs(two) === 8)
    const asked = ['status', '--member', `127.0.0.1:${ports[7001]}`]
    const status = started(t, folder, 'node_modules/gyre/dist/lib/cli/main.js', ...asked)
    await once(status.child, 'close')
    for (const port of [7001, 7002]) t.match(status.lines.join('\n'), `127.0.0.1:${ports[port]}`)
    one.child.kill('SIGKILL')
    await until(() => jobs(two) === 8)
    await until(() => two.lines.includes('this process owns the key "ann"'))
  })
})

t.test(
  'malformed requests crash no example, and cross-origin WebSockets are rejected',
  async (t) => {
    const all = await Promise.all(
      ['carts', 'chat', 'presence'].map((name) =>
        startExample(`${name}/server.js`, ['--profile', 'local']),
      ),
    )
    t.teardown(() => all.forEach(({ child }) => child.kill('SIGKILL')))
    const [carts, ...rooms] = all.map(({ ready }) => ready.port)
    const buy = async (path: string): Promise<string> => {
      return (await fetch(`http://127.0.0.1:${carts}/${path}`, { method: 'POST' })).text()
    }
    for (const name of ['__proto__', 'constructor', 'ann'])
      t.equal(await buy(`${name}/tea`), '{"tea":1}\n')
    await buy('ann/__proto__')
    t.equal(await buy('ann/tea'), '{"tea":2,"__proto__":1}\n')
    for (const port of rooms) {
      const key = 'sec-websocket-version: 13\r\nsec-websocket-key: AAAAAAAAAAAAAAAAAAAAAA==\r\n'
      const offer = `GET /rooms/a HTTP/1.1\r\nhost: x\r\nconnection: upgrade\r\nupgrade: websocket\r\n${key}`
      t.notMatch(await raw(port, `${offer}origin: http://evil.example\r\n\r\n`), / 101 /)
      // The request is followed by an invalid WebSocket frame, whose reserved bits are set.
      t.match(await raw(port, `${offer}origin: http://x\r\n\r\n\xf1\x80\0\0\0\0`), / 101 /)
      t.equal((await fetch(`http://127.0.0.1:${port}/`)).status, 200)
    }
  },
)
