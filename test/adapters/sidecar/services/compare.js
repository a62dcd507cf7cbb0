// Compares services behind gyre with the same services running standalone: `npm run test:soak --
// services [FRAMEWORK...]`. Prints a table, and exits with 1 if a client could observe a
// difference, or if a framework is not installed. `--short` requires only Node.js.
import { createHash } from 'node:crypto'
import { setMaxListeners } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { visitInPage } from './browser.js'
import { balancerOf, copiesOf, SERVICES, startAlone } from './cluster.js'
import { SessionClient, SCENARIOS } from './client-scenarios.js'

const { values, positionals } = parseArgs({
  options: { short: { type: 'boolean', default: false } },
  allowPositionals: true,
})
/** Number of instances of each service. */
const count = values.short ? 2 : 3
const names = positionals.length > 0 ? positionals : Object.keys(SERVICES)
/**
 * Row labels for the two routes: directly to the owner of the client's key, and through another
 * instance.
 */
const WAYS = {
  members: ['`httpOnRing`, the owner', '`httpOnRing`, another member'],
  agents: ['`gyre agent` of the owner', 'another `gyre agent`'],
}
/** Number of clients during a rolling restart. */
const CLIENTS = values.short ? 4 : 12
/** Timeout for one scenario. */
const LATE_MS = 20_000
const PART = 'part'
const PART_HASH = createHash('sha256').update(PART).digest('hex')
/**
 * Maximum number of attempts for the streaming scenario. It may be retried because a busy machine
 * can delay its events.
 */
const TRIES = 3

/**
 * Describes the first line in which two transcripts differ. Returns undefined if they are equal.
 */
function difference(alone, behind) {
  const [wanted, got] = [alone.split('\n'), behind.split('\n')]
  const at = wanted.findIndex((line, i) => line !== got[i])
  if (at < 0 && got.length === wanted.length) return undefined
  const i = at < 0 ? wanted.length : at
  return `alone ${JSON.stringify(wanted[i])}, here ${JSON.stringify(got[i])}`
}

/**
 * Runs one client during a rolling restart. The client checks its visit count, and reopens its
 * WebSocket whenever it closes.
 */
async function visit(copies, { home, isAtOwner, signal, failures }) {
  const place = () => {
    const ready = copies.filter(({ isReady }) => isReady)
    const wanted = ready.find((copy) => (copy === home) === isAtOwner)
    return (wanted ?? ready[0]).place
  }
  const client = new SessionClient([home.place])
  await client.login()
  const connect = (refusals) => {
    const socket = client.socket()
    let isOpen = false
    socket.on('error', () => {}).on('open', () => void (isOpen = true))
    socket.on('close', (code) => {
      signal.removeEventListener('abort', end)
      if (signal.aborted) return
      if (isOpen && code !== 1012) failures.push(`a socket closes with ${code}`)
      if (!isOpen && refusals === 5) failures.push('a socket cannot be opened again')
      setTimeout(connect, 100, isOpen ? 0 : refusals + 1)
    })
    const end = () => socket.terminate()
    signal.addEventListener('abort', end)
  }
  connect(0)
  for (let visits = 1; !signal.aborted; visits++) {
    client.place = place()
    for (const [method, path, wanted, body] of [
      ['GET', '/me', `200 {"visit":"ann ${visits}"}`],
      ['POST', '/upload', `201 ${PART_HASH}`, [PART]],
    ]) {
      const answer = await client.ask(method, path, { body }).catch(({ message }) => message)
      const got =
        typeof answer === 'string'
          ? answer
          : `${answer.status} ${answer.parts.map(({ text }) => text).join('')}`
      if (got !== wanted)
        failures.push(
          `${method} ${path}: ${JSON.stringify(got)} instead of ${JSON.stringify(wanted)}`,
        )
    }
    await sleep(20)
  }
}

/**
 * Runs clients until the signal aborts. Each of the two routes gets half of the clients. Resolves
 * with the failures for each route.
 */
async function visitAll(copies, signal) {
  const noticed = [[], []]
  const clients = Array.from({ length: CLIENTS }, (_, i) => {
    const [isAtOwner, home] = [i % 2 === 0, copies[Math.floor(i / 2) % copies.length]]
    return visit(copies, { home, isAtOwner, signal, failures: noticed[isAtOwner ? 0 : 1] })
  })
  await Promise.all(clients)
  return noticed
}

/**
 * Runs a browser page behind a load balancer. The page cannot choose its route, so its failures are
 * reported for both routes.
 */
async function visitAsPage(copies, signal) {
  const failures = await visitInPage(await balancerOf(copies), signal)
  return [failures, failures]
}

/**
 * Performs a rolling restart while clients are running. Returns a summary of the failures for each
 * route.
 */
async function restart(copies, visiting) {
  const ending = new AbortController()
  setMaxListeners(0, ending.signal)
  const watching = copies.map((copy) => copy.watch(ending.signal))
  const clients = visiting(copies, ending.signal)
  for (const copy of copies) {
    await copy.stop()
    await copy.start()
  }
  await sleep(500)
  ending.abort()
  await Promise.all(watching)
  const noticed = await clients
  return noticed.map(([first, ...more]) => first && `${1 + more.length} failures, as ${first}`)
}

/** Runs a scenario, and rejects if it fails or times out. */
async function attempt(run, places) {
  const ending = new AbortController()
  const late = sleep(LATE_MS, undefined, { signal: ending.signal }).then(() => {
    throw new Error(`no end within ${LATE_MS} ms`)
  })
  late.catch(() => {})
  return Promise.race([run(places), late]).finally(() => ending.abort())
}

/**
 * Compares a clustered service with the standalone service. Returns one row of differences for each
 * route.
 */
async function compare(service, hasAgents) {
  const alone = await startAlone(service)
  const things = Object.entries(service.things ?? SCENARIOS)
  const copies = await copiesOf(service, { count, folder, hasAgents })
  await Promise.all(copies.map((copy) => copy.start()))
  await Promise.all(copies.map((copy) => copy.settled(count)))
  const places = copies.map(({ place }) => place)
  const ask = async (asked) => {
    const row = {}
    for (const [thing, run] of things) {
      for (let i = 0; i < TRIES; i++) {
        const wanted = await attempt(run, [alone.place])
        row[thing] = difference(wanted, await attempt(run, asked).catch(String))
        if (row[thing] === undefined || thing !== 'stream') break
      }
    }
    return row
  }
  const rows = await Promise.all([ask(places.slice(0, 1)), ask(places.slice(0, 2))])
  const noticed = await restart(copies, service.things === undefined ? visitAll : visitAsPage)
  await Promise.all([alone, ...copies].map((one) => one.stop()))
  return rows.map((row, i) => Object.assign(row, { [RESTART]: noticed[i] }))
}

const folder = mkdtempSync(join(tmpdir(), 'gyre-services-'))
process.on('exit', () => rmSync(folder, { recursive: true }))
const RESTART = 'rolling restart'
const columns = [...Object.keys(SCENARIOS), RESTART]
const line = (...cells) => console.log(`| ${cells.join(' | ')} |`)
line('service', 'asked', ...columns)
line(...Array(columns.length + 2).fill('---'))

/** Runs one comparison and prints its rows. Returns true if there were no differences. */
async function show(name, hasAgents) {
  const service = SERVICES[name]
  if (service.prepare?.(folder) === false) {
    line(name, 'not installed', ...columns.map(() => ''))
    return false
  }
  const rows = await compare(service, hasAgents)
  for (const [i, row] of rows.entries()) {
    const way = WAYS[hasAgents ? 'agents' : 'members'][i]
    line(name, way, ...columns.map((thing) => (row[thing] === undefined ? 'equal' : 'DIFFERS')))
    for (const thing of columns) {
      if (row[thing] !== undefined) console.error(`${name}, ${way}, ${thing}: ${row[thing]}`)
    }
  }
  return rows.every((row) => columns.every((thing) => row[thing] === undefined))
}

const equal = []
if (values.short) {
  equal.push(...(await Promise.all([show('Express', false), show('Fastify', true)])))
} else {
  for (const name of names) {
    if (SERVICES[name].isNode) equal.push(await show(name, false))
    equal.push(await show(name, true))
  }
}
process.exit(equal.every(Boolean) ? 0 : 1)
