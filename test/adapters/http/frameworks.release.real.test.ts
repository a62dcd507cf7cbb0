import { setTimeout as sleep } from 'node:timers/promises'
import t, { type Test } from 'tap'
import type { HttpHandler } from '../../../lib/adapters/http/index.js'
import { agent, ask } from '../../support/ask.js'
import { FRAMEWORKS } from './frameworks.js'
import { until } from '../../support/until.js'
import { webNode, webNodes, type WebNode } from '../../support/web-nodes.js'

// Runs each framework behind `httpOnRing` while members join, leave and change their weight. No
// request may fail or be handled twice.

t.teardown(() => agent.destroy())

async function* parts(count: number, bytes: number): AsyncGenerator<Buffer> {
  for (let i = 0; i < count; i++) yield Buffer.alloc(bytes)
}

/**
 * The requests that the clients send. Each entry holds the method, the body length and a function
 * that creates the body.
 */
const BODIES: readonly [method: string, length: number, () => string | AsyncIterable<Buffer>][] = [
  ['GET', 0, () => ''],
  ['POST', 0, () => ''],
  ['POST', 11, () => 'hello world'],
  ['PUT', 102_400, () => 'x'.repeat(102_400)],
  ['POST', 5, () => parts(5, 1)],
  ['DELETE', 3, () => parts(3, 1)],
  ['POST', 409_600, () => parts(4, 102_400)],
]

/**
 * Starts clients that send requests continuously. Returns a function that stops them and resolves
 * with the failures.
 */
function clients(open: readonly WebNode[], handled: ReadonlyMap<string, number>) {
  const wrong: string[] = []
  const run = { over: false, sent: 0 }
  const one = async (name: number): Promise<void> => {
    for (let i = 0; !run.over; i++) {
      const [method, length, body] = BODIES[(name + i) % BODIES.length]
      const path = `/${name}-${i}`
      const { port } = open[run.sent++ % open.length]
      const answer = await ask(port, method, path, body()).catch((error) => ({
        status: 0,
        body: String(error),
      }))
      const times = handled.get(path)
      if (answer.status === 200 && answer.body === String(length) && times === 1) continue
      wrong.push(
        `${method} ${path} of ${length}: ${answer.status} ${answer.body}, handled ${times}`,
      )
    }
  }
  const all = Array.from({ length: 16 }, (_, name) => one(name))
  return async (): Promise<{ wrong: string[]; sent: number }> => {
    await until(() => run.sent > 50)
    run.over = true
    await Promise.all(all)
    return { wrong, sent: run.sent }
  }
}

async function throughChanges(t: Test, listener: HttpHandler, handled: Map<string, number>) {
  const open = await webNodes(t, 3, () => listener)
  const faults: string[] = []
  const hear = ({ cluster }: WebNode): void => {
    cluster.on('fault', ({ message }) => void faults.push(`${cluster.self.id}: ${message}`))
  }
  open.forEach(hear)
  const stop = clients(open, handled)
  await sleep(200)
  open.push(await webNode(t, 'm3', open, listener))
  hear(open[3])
  const isSettled = (): boolean => open.every(({ ring }) => ring.status.settled)
  await until(() => open[3].ring.owned.length > 0 && isSettled())
  const owned = open[1].ring.owned.length
  open[1].cluster.setTraits({ weight: 3 })
  await until(() => open[1].ring.owned.length > owned && isSettled())
  const [leaving] = open.splice(0, 1)
  // Let in-flight requests finish before the member leaves, as a load balancer would.
  await sleep(50)
  await leaving.cluster.leave()
  leaving.server.close()
  leaving.server.closeIdleConnections()
  await sleep(200)
  const { wrong, sent } = await stop()
  t.same({ wrong, faults }, { wrong: [], faults: [] }, `${sent} requests`)
}

for (const [name, make] of Object.entries(FRAMEWORKS)) {
  t.test(name, async (t) => {
    const handled = new Map<string, number>()
    const count = async (path: string): Promise<void> => {
      handled.set(path, (handled.get(path) ?? 0) + 1)
      await sleep(2)
    }
    await throughChanges(t, await make(count), handled)
  })
}
