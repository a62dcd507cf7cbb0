import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { once } from 'node:events'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { WebSocket } from 'undici'
import { startExample, stopExample, type ExampleProcess } from '../support/example-process.js'
import { raw } from '../support/raw.js'
import { testReadmePrograms } from './readme-programs.js'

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
    const args = ['--id', `c${all.length}`, ...seeds]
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

t.test('the programs in the README behave as described', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'gyre-readme-'))
  t.teardown(() => rmSync(folder, { recursive: true }))
  mkdirSync(join(folder, 'node_modules'))
  symlinkSync(process.cwd(), join(folder, 'node_modules', 'gyre'))
  await testReadmePrograms(t, folder)
})

t.test(
  'malformed requests crash no example, and cross-origin WebSockets are rejected',
  async (t) => {
    const all = await Promise.all(
      ['carts', 'chat', 'presence'].map((name) => startExample(`${name}/server.js`, [])),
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
