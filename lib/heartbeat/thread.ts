import { createSocket, type RemoteInfo } from 'node:dgram'
import { parentPort, workerData, type MessagePort } from 'node:worker_threads'
import { systemRuntime } from '../runtime/index.js'
import { PingResponder } from './ping-responder.js'
import {
  type ThreadDatagram,
  type ThreadCommand,
  type ThreadReport,
  type ThreadOptions,
  SelfUpdateSelector,
} from './thread-messages.js'
import { MainThreadWatchdog } from './watchdog.js'

// The thread that has the member's UDP socket. It hands all that comes to the main thread; while that is
// blocked, it answers pings itself. With 8 of 48 members blocked for 5 of every 8 seconds, none was
// declared dead in a minute, against 640 times without it (`npm run bench -- hanging`). The engine stays
// outside, since rings and messages read the members all the time. The thread costs 10 MB, and 5 ms of
// CPU a second at rest, so it is an option.

/** Time-out of the main thread for a ping; then the deputy answers. */
const GRACE_MS = 25

const { ip, port, hangMs, taken } = workerData as ThreadOptions
const main = parentPort as MessagePort
// oxlint-disable-next-line unicorn/require-post-message-target-origin -- a thread, no window
const report = (what: ThreadReport): void => main.postMessage(what)

const lookup = (host: string, _options: unknown, found: (...told: unknown[]) => void): void => {
  found(null, host, host.includes(':') ? 6 : 4)
}
const isIpv6 = ip.includes(':')
const socket = createSocket({
  type: isIpv6 ? 'udp6' : 'udp4',
  ipv6Only: isIpv6,
  lookup: lookup as never,
})
const watchdog = new MainThreadWatchdog(
  { taken: () => Atomics.load(taken, 0) },
  { graceMs: GRACE_MS, hangMs },
)
let responder: PingResponder | undefined
const selfUpdates = new SelfUpdateSelector()
let incoming: ThreadDatagram[] = []
let timer: NodeJS.Timeout | undefined
let failed = 0

socket.on('error', (error: NodeJS.ErrnoException) => report({ refused: String(error.code) }))
socket.on('message', (bytes, from) => receive(bytes, from))
socket.bind({ address: ip, port, exclusive: true }, () => report({ bound: true }))

main.on('message', (order: ThreadCommand) => {
  if ('member' in order) {
    responder = new PingResponder({ world: systemRuntime }, order.member)
  } else if ('stages' in order) {
    selfUpdates.setStages(order.stages)
    // It gives up its rings first.
    watchdog.minHangMs = order.stages.at(-1)?.afterMs ?? 0
  } else for (const datagram of order.send) send(datagram)
})

function receive(bytes: Buffer, { address, port: source }: RemoteInfo): void {
  const datagram: ThreadDatagram = [Uint8Array.from(bytes), address, source]
  const now = performance.now()
  if (watchdog.isFull) return void (watchdog.isDead(now) || respond(datagram))
  if (incoming.length === 0) setImmediate(flush)
  incoming.push(datagram)
  watchdog.add(now, datagram)
  timer ??= setTimeout(checkOverdue, GRACE_MS)
}

function flush(): void {
  report({ came: incoming })
  incoming = []
}

function checkOverdue(): void {
  for (const datagram of watchdog.takeOverdue(performance.now())) respond(datagram)
  timer = watchdog.hasPending ? setTimeout(checkOverdue, GRACE_MS) : undefined
}

function respond([bytes, address, source]: ThreadDatagram): void {
  const stillMs = watchdog.blockedMs(performance.now())
  const before = selfUpdates.announcedIncarnation
  const response = responder?.respondTo(bytes, (accused) => selfUpdates.select(stillMs, accused))
  if (response === undefined) return
  send([response, address, source])
  if (selfUpdates.announcedIncarnation !== before)
    report({ told: selfUpdates.announcedIncarnation })
}

function send([bytes, address, target]: ThreadDatagram): void {
  // Who forges a source can name port 0. Node throws for that, which would end this thread.
  if (target === 0) return
  socket.send(bytes, target, address, (error) => {
    if (error === null || error === undefined) return
    if (failed++ === 0) setImmediate(reportFailedSends)
  })
}

function reportFailedSends(): void {
  report({ failed })
  failed = 0
}
