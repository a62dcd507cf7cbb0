import { createSocket, type RemoteInfo } from 'node:dgram'
import { parentPort, workerData, type MessagePort } from 'node:worker_threads'
import { systemRuntime } from '../runtime/index.js'
import { Answerer } from './ping-responder.js'
import {
  type Carried,
  type DeputyOrder,
  type DeputyReport,
  type DeputyStart,
  OwnNews,
} from './thread-messages.js'
import { Watchdog } from './watchdog.js'

// The thread that has the member's UDP socket. It hands all that comes to the main thread; while that is
// blocked, it answers pings itself. With 8 of 48 members blocked for 5 of every 8 seconds, none was
// declared dead in a minute, against 640 times without it (`npm run bench -- hanging`). The engine stays
// outside, since rings and messages read the members all the time. The thread costs 10 MB, and 5 ms of
// CPU a second at rest, so it is an option.

/** Time-out of the main thread for a ping; then the deputy answers. */
const GRACE_MS = 25

const { ip, port, hangMs, taken } = workerData as DeputyStart
const main = parentPort as MessagePort
// oxlint-disable-next-line unicorn/require-post-message-target-origin -- a thread, no window
const report = (what: DeputyReport): void => main.postMessage(what)

const lookup = (host: string, _options: unknown, found: (...told: unknown[]) => void): void => {
  found(null, host, host.includes(':') ? 6 : 4)
}
const isSix = ip.includes(':')
const socket = createSocket({
  type: isSix ? 'udp6' : 'udp4',
  ipv6Only: isSix,
  lookup: lookup as never,
})
const watchdog = new Watchdog(
  { taken: () => Atomics.load(taken, 0) },
  { graceMs: GRACE_MS, hangMs },
)
let answerer: Answerer | undefined
const news = new OwnNews()
let coming: Carried[] = []
let timer: NodeJS.Timeout | undefined
let failed = 0

socket.on('error', (error: NodeJS.ErrnoException) => report({ refused: String(error.code) }))
socket.on('message', (bytes, from) => receive(bytes, from))
socket.bind({ address: ip, port, exclusive: true }, () => report({ bound: true }))

main.on('message', (order: DeputyOrder) => {
  if ('member' in order) {
    answerer = new Answerer({ world: systemRuntime }, order.member)
  } else if ('stages' in order) {
    news.prepare(order.stages)
    // It gives up its rings first.
    watchdog.leastMs = order.stages.at(-1)?.afterMs ?? 0
  } else for (const carried of order.send) send(carried)
})

function receive(bytes: Buffer, { address, port: source }: RemoteInfo): void {
  const carried: Carried = [Uint8Array.from(bytes), address, source]
  const now = performance.now()
  if (watchdog.isFull) return void (watchdog.isDead(now) || answer(carried))
  if (coming.length === 0) setImmediate(flush)
  coming.push(carried)
  watchdog.add(now, carried)
  timer ??= setTimeout(look, GRACE_MS)
}

function flush(): void {
  report({ came: coming })
  coming = []
}

function look(): void {
  for (const carried of watchdog.overdue(performance.now())) answer(carried)
  timer = watchdog.waits ? setTimeout(look, GRACE_MS) : undefined
}

function answer([bytes, address, source]: Carried): void {
  const stillMs = watchdog.stillMs(performance.now())
  const before = news.told
  const said = answerer?.answerTo(bytes, (accused) => news.after(stillMs, accused))
  if (said === undefined) return
  send([said, address, source])
  if (news.told !== before) report({ told: news.told })
}

function send([bytes, address, target]: Carried): void {
  // Who forges a source can name port 0. Node throws for that, which would end this thread.
  if (target === 0) return
  socket.send(bytes, target, address, (error) => {
    if (error === null || error === undefined) return
    if (failed++ === 0) setImmediate(tellFailed)
  })
}

function tellFailed(): void {
  report({ failed })
  failed = 0
}
