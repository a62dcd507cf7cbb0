import { createSocket, type RemoteInfo } from 'node:dgram'
import { parentPort, workerData, type MessagePort } from 'node:worker_threads'
import { systemRuntime } from '../../runtime/index.js'
import { PingResponder } from './ping-responder.js'
import type {
  ThreadDatagram,
  ThreadCommand,
  ThreadReport,
  ThreadOptions,
} from './thread-messages.js'
import { StallUpdateSelector } from './stall-update-selector.js'
import { MainThreadWatchdog } from './main-thread-watchdog.js'

// Entry point of the heartbeat thread, which owns the member's UDP socket. The thread forwards
// every datagram to the main thread, and responds to pings itself while the main thread is blocked.
// In one benchmark, 8 of 48 members were blocked for 5 seconds out of every 8. The thread reduced
// false failure detections from 640 per minute to none (`npm run bench -- hanging`).
//
// The protocol engine stays in the main thread, because rings and messaging read the member list
// constantly. The heartbeat thread is optional because it costs 10 MB of memory, and 5 ms of CPU
// time per second even when idle.

/** If the main thread has not processed a ping within this time, this thread responds instead. */
const GRACE_MS = 25

const { ip, port, hangMs, processedCount } = workerData as ThreadOptions
const main = parentPort as MessagePort
// oxlint-disable-next-line unicorn/require-post-message-target-origin -- a thread, no window
const report = (what: ThreadReport): void => main.postMessage(what)

const lookup = (host: string, _options: unknown, found: (...results: unknown[]) => void): void => {
  found(null, host, host.includes(':') ? 6 : 4)
}
const isIpv6 = ip.includes(':')
const socket = createSocket({
  type: isIpv6 ? 'udp6' : 'udp4',
  ipv6Only: isIpv6,
  lookup: lookup as never,
})
const watchdog = new MainThreadWatchdog(() => Atomics.load(processedCount, 0), {
  graceMs: GRACE_MS,
  hangMs,
})
let responder: PingResponder | undefined
const selfUpdates = new StallUpdateSelector()
let incoming: ThreadDatagram[] = []
let timer: NodeJS.Timeout | undefined
let failed = 0

socket.on('error', (error: NodeJS.ErrnoException) => report({ refused: String(error.code) }))
socket.on('message', (bytes, from) => receive(bytes, from))
socket.bind({ address: ip, port, exclusive: true }, () => report({ bound: true }))

main.on('message', (command: ThreadCommand) => {
  if ('member' in command) {
    responder = new PingResponder(command.member, systemRuntime)
  } else if ('stages' in command) {
    selfUpdates.setStages(command.stages)
    // Keep responding to pings until the last of the staged updates is due, so that a blocked
    // member can give up its slots before it is declared faulty.
    watchdog.minHangMs = command.stages.at(-1)?.afterMs ?? 0
  } else for (const datagram of command.send) send(datagram)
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
  report({ received: incoming })
  incoming = []
}

function checkOverdue(): void {
  for (const datagram of watchdog.takeOverdue(performance.now())) respond(datagram)
  timer = watchdog.hasPending ? setTimeout(checkOverdue, GRACE_MS) : undefined
}

function respond([bytes, address, source]: ThreadDatagram): void {
  const stillMs = watchdog.blockedMs(performance.now())
  const before = selfUpdates.announcedIncarnation
  const select = (accused: number): Uint8Array | undefined => selfUpdates.select(stillMs, accused)
  const response = responder?.respondTo(bytes, select, Math.max(GRACE_MS, Math.round(stillMs)))
  if (response === undefined) return
  send([response, address, source])
  if (selfUpdates.announcedIncarnation !== before)
    report({ announced: selfUpdates.announcedIncarnation })
}

function send([bytes, address, target]: ThreadDatagram): void {
  // A forged datagram can have source port 0. Sending to that port throws, which would terminate
  // this thread.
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
