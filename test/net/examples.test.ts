import { spawn, type ChildProcess } from 'node:child_process'
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { createInterface } from 'node:readline'
import { once } from 'node:events'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { WebSocket } from 'undici'
import { startExample, stopExample, type ExampleProcess } from './example-process.js'
import { raw } from './raw.js'
import { until } from './until.js'
import { freePort } from './free-port.js'

// Runs the examples as real processes, as users do, and kills some of the processes.

t.test('compute: the result is exact even though a member is killed', async (t) => {
  const args = ['--profile', 'local', '--chunks', '128', '--points', '50000']
  const first = await startExample('compute/worker.js', [...args, '--id', 'm0'])
  const seed = ['--seed', first.ready.endpoint]
  const others = await Promise.all(
    ['m1', 'm2'].map((id) => startExample('compute/worker.js', [...args, ...seed, '--id', id])),
  )
  const all = [first, ...others]
  t.teardown(() => all.forEach(({ child }) => child.kill('SIGKILL')))
  await sleep(300)
  await stopExample(others[0], 'SIGKILL')
  const rest = [first, others[1]]
  const totals = (of: ExampleProcess): unknown[] => of.lines.flatMap(({ total }) => total ?? [])
  await until(() => rest.every((one) => totals(one).length === 1), 60_000)
  t.equal(new Set(rest.flatMap(totals)).size, 1, 'all come to one result')
  const alone = await startExample('compute/worker.js', [...args, '--id', 'alone'])
  t.teardown(() => void alone.child.kill('SIGKILL'))
  await until(() => totals(alone).length === 1, 60_000)
  t.same(totals(alone), totals(first), 'and one process by itself comes to the same')
  for (const one of [...rest, alone]) await stopExample(one)
})

t.test('chat: a room moves to another process together with its history', async (t) => {
  const first = await startExample('chat/server.js', ['--id', 'c0', '--profile', 'local'])
  const seed = ['--seed', first.ready.endpoint, '--profile', 'local']
  const others = await Promise.all(
    ['c1', 'c2'].map((id) => startExample('chat/server.js', [...seed, '--id', id])),
  )
  const all = [first, ...others]
  t.teardown(() => all.forEach(({ child }) => child.kill('SIGKILL')))
  const enter = async ({
    ready,
  }: ExampleProcess): Promise<{ socket: WebSocket; heard: string[] }> => {
    const socket = new WebSocket(`ws://127.0.0.1:${ready.port}/talk?room=tea`)
    const heard: string[] = []
    socket.addEventListener('message', ({ data }) => void heard.push(JSON.parse(String(data)).text))
    await once(socket, 'open')
    return { socket, heard }
  }
  const [ann, bob] = [await enter(all[0]), await enter(all[1])]
  ann.socket.send('hello')
  bob.socket.send('hi')
  await until(() => ann.heard.length === 2 && bob.heard.length === 2)
  const { by } = JSON.parse(
    String(
      await new Promise((resolve) => {
        bob.socket.addEventListener('message', ({ data }) => resolve(data))
        bob.socket.send('who keeps this?')
      }),
    ),
  )
  const closed = once(ann.socket, 'close')
  await stopExample(
    all.find(({ ready }) => (ready as unknown as { id: string }).id === by) as ExampleProcess,
  )
  t.match(await closed, [{ code: 1012 }])
  const left = all.find(({ child }) => child.exitCode === null) as ExampleProcess
  const again = await enter(left)
  await until(() => again.heard.length === 3)
  t.same(again.heard.toSorted(), ['hello', 'hi', 'who keeps this?'])
  const page = await fetch(`http://127.0.0.1:${left.ready.port}/`)
  t.match(await page.text(), /<title>Chat/)
})

t.test('files: each file is stored twice, and is replicated again after a crash', async (t) => {
  const home = mkdtempSync(join(tmpdir(), 'gyre-files-'))
  const ids = ['f0', 'f1', 'f2', 'f3']
  const all: ExampleProcess[] = []
  t.teardown(() => {
    all.forEach(({ child }) => child.kill('SIGKILL'))
    rmSync(home, { recursive: true, force: true })
  })
  for (const id of ids) {
    const seed = all.length > 0 ? ['--seed', all[0].ready.endpoint] : []
    const args = ['--id', id, '--dir', join(home, id), '--profile', 'local', ...seed]
    all.push(await startExample('files/server.js', args))
  }
  const names = Array.from({ length: 60 }, (_, i) => `${i % 2 ? 'dir/a' : 'b'} ${i}.txt`)
  const url = (i: number, name: string): string => {
    return `http://127.0.0.1:${all[i % all.length].ready.port}/${encodeURIComponent(name)}`
  }
  const writing = names.map(async (name, i) => {
    const answer = await fetch(url(i, name), { method: 'PUT', body: `content of ${name}` })
    t.equal(answer.status, 201, await answer.text())
  })
  // Pause one member until the others declare it faulty, so that its files are written to other
  // members.
  all[2].child.kill('SIGSTOP')
  setTimeout(() => all[2].child.kill('SIGCONT'), 2_000)
  await Promise.all(writing)
  const copies = (of: readonly string[]): number[] => {
    const files = of.flatMap((id) => readdirSync(join(home, id)))
    const counts = new Map<string, number>()
    for (const file of files) counts.set(file, (counts.get(file) ?? 0) + 1)
    return [...counts.values()]
  }
  const twice = (of: readonly string[]): boolean => {
    const counts = copies(of)
    return counts.length === names.length && counts.every((count) => count === 2)
  }
  await until(() => twice(ids), 30_000)
  t.ok(twice(ids), 'none is missing, none is a third time')
  const [dead] = all.splice(2, 1)
  await stopExample(dead, 'SIGKILL')
  await until(() => twice(['f0', 'f1', 'f3']), 30_000)
  for (const [i, name] of names.entries()) {
    t.equal(await (await fetch(url(i, name))).text(), `content of ${name}`)
  }
  t.equal((await fetch(url(0, 'nothing'))).status, 404)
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
  const programs = /[Ss]ave this as `([\w.]+\.mjs)`[^]*?```js\n([^]*?)```/g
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
      const offer = `GET /?room=a HTTP/1.1\r\nhost: x\r\nconnection: upgrade\r\nupgrade: websocket\r\n${key}`
      t.notMatch(await raw(port, `${offer}origin: http://evil.example\r\n\r\n`), / 101 /)
      // The request is followed by an invalid WebSocket frame, whose reserved bits are set.
      t.match(await raw(port, `${offer}origin: http://x\r\n\r\n\xf1\x80\0\0\0\0`), / 101 /)
      t.equal((await fetch(`http://127.0.0.1:${port}/`)).status, 200)
    }
  },
)
