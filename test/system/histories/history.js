// A fault-injection test. Real processes, each in its own network namespace, append to lists in
// PostgreSQL and Redis. Meanwhile, members are killed, paused, partitioned and restarted, the
// stores crash, and weights, voters, encryption keys and ring options change.
//
//     node --import=./test/typescript.mjs test/system/histories/history.js [--minutes 10] [--seed 1] [--careless]
//
// Exits with 1 if an acknowledged write is lost, a write is applied twice, a rejected write is
// applied, two members own a key at the same time in `majority` or `lease` mode, or a list is not
// writable after the last fault.
import { fork, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { createClient } from '@redis/client'
import { sqlGuard } from 'gyre/guards'
import pg from 'pg'
import { NetworkNamespace } from '../../support/namespace.js'
import { startPostgres } from '../../support/postgres.js'
import { until } from '../../support/until.js'
import { MemberProcess } from '../../support/member-process.js'

const MEMBERS = 5
/** Number of lists in each ring. */
const LISTS = 12
const CLIENTS = 4
const RINGS = ['loose', 'voted', 'leased-postgres', 'leased-redis']
/** Error codes that guarantee that the request was not handled. */
const NOT_HANDLED_CODES = ['UNREACHABLE', 'UNOWNED', 'BUSY', 'UNKNOWN_MEMBER', 'NO_HANDLER']
/**
 * Timeout for starting a member. It is long because the member waits for Redis, which may be down.
 */
const START_MS = 60_000
/** Maximum time after the last fault until every list must be writable again. */
const SETTLED_MS = 40_000
/** Faults can block the clients for most of a short run, which then continues until this many writes. */
const MIN_CONFIRMED = 160
const MAX_EXTENSION_MS = 120_000

/** A seeded random number generator (mulberry32). */
class SeededRandom {
  constructor(seed) {
    this.state = seed >>> 0
  }

  next() {
    this.state = (this.state + 0x6d2b79f5) >>> 0
    let mixed = Math.imul(this.state ^ (this.state >>> 15), this.state | 1)
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61)
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32
  }

  between(low, high) {
    return low + this.next() * (high - low)
  }

  one(of) {
    return of[Math.floor(this.next() * of.length)]
  }

  shuffled(of) {
    return of
      .map((value) => [this.next(), value])
      .toSorted(([a], [b]) => a - b)
      .map(([, value]) => value)
  }
}

const newKey = () => randomBytes(32).toString('base64')

/**
 * A Redis server on a Unix socket. It syncs every write to disk, so no write is lost when it is
 * killed.
 */
class DurableRedisServer {
  constructor(dir) {
    this.dir = dir
    this.path = join(dir, 'redis.sock')
  }

  async start() {
    const args = ['--port', '0', '--unixsocket', this.path, '--dir', this.dir, '--save', '']
    const kept = ['--appendonly', 'yes', '--appendfsync', 'always']
    const log = ['--logfile', join(this.dir, 'redis.log')]
    this.server = spawn('/usr/bin/redis-server', [...args, ...kept, ...log], { stdio: 'ignore' })
    await until(() => existsSync(this.path))
  }

  async end() {
    const gone = new Promise((resolve) => void this.server.once('exit', resolve))
    this.server.kill('SIGKILL')
    await gone
    rmSync(this.path, { force: true })
  }
}

/** A network namespace in which one member runs. Each start creates a new process. */
class MemberHost {
  isUp = false
  /** Whether a fault or configuration change that involves this member is in progress. */
  isBusy = false

  constructor({ namespace, options, onReport }) {
    this.namespace = namespace
    this.options = options
    this.onReport = onReport
  }

  async start() {
    const options = this.options()
    const child = fork(new URL('member.js', import.meta.url), [JSON.stringify(options)], {
      execPath: 'ip',
      execArgv: ['netns', 'exec', this.namespace.name, process.execPath],
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    })
    this.process = new MemberProcess(options.id, child, (one) => this.onReport(child.pid, one))
    void this.process.exited.then(() => (this.isUp = false))
    const late = sleep(START_MS, undefined, { ref: false }).then(() => {
      throw new Error(`${options.id} has not started within ${START_MS} ms`)
    })
    await Promise.race([this.process.ready, late])
    this.isUp = child.connected
  }

  /** Runs a command, and resolves with `{ code }` if the command fails. */
  async ask(command, argument) {
    if (!this.isUp) return { code: 'UNREACHABLE' }
    return this.process.run(command, argument).then(
      () => ({}),
      (error) => ({ code: error.code ?? error.message }),
    )
  }

  async end(signal) {
    this.isUp = false
    await this.process?.kill(signal)
  }
}

/**
 * Runs the test once, and resolves with its statistics and a message for each violation. Cleanup
 * functions are registered with `owner.teardown`, as in a tap test.
 */
export async function runHistory(owner, { seconds, seed, careless = false }) {
  const random = new SeededRandom(seed)
  const dir = mkdtempSync(join(tmpdir(), 'gyre-history-'))
  owner.teardown(() => rmSync(dir, { recursive: true, force: true }))
  const postgres = await startPostgres()
  owner.teardown(() => postgres.stop())
  const redis = new DurableRedisServer(dir)
  await redis.start()
  owner.teardown(() => redis.end())
  const store = new pg.Client(postgres.url)
  await store.connect()
  await store.query('create table lists (name text primary key, ids text[] not null)')
  await store.query(sqlGuard().schema)
  await store.end()

  const hub = new NetworkNamespace(owner)
  hub.run('ip', 'link', 'add', 'hub', 'type', 'bridge')
  hub.run('ip', 'link', 'set', 'hub', 'up')
  const addresses = Array.from({ length: MEMBERS }, (_, i) => `10.79.0.${i + 1}`)
  const ids = addresses.map((_, i) => `m${i}`)
  const shared = { generation: 0, slots: 16, voters: ids.slice(0, 3), key: newKey() }

  /**
   * The intervals during which each process owned each list, keyed by list, process id and start
   * time.
   */
  const spans = new Map()
  const faults = {}
  const onReport = (pid, report) => {
    if (report.fault !== undefined) faults[report.fault] = (faults[report.fault] ?? 0) + 1
    for (const { what, from, to } of report.acted ?? []) {
      spans.set(`${what} ${pid} ${from}`, { what, pid, from, to })
    }
  }
  const members = addresses.map((address, i) => {
    const host = new NetworkNamespace(owner)
    hub.plug(`port${i}`, host)
    host.run('ip', 'addr', 'add', `${address}/16`, 'dev', 'wire')
    const options = () => ({
      id: ids[i],
      bind: `${address}:7946`,
      seeds: addresses.slice(0, 3).map((one) => `${one}:7946`),
      dir,
      keys: [shared.key],
      generation: shared.generation,
      slots: shared.slots,
      voters: shared.voters,
      count: LISTS,
      careless,
      postgres: { host: postgres.dir, port: Number(new URL(postgres.url).port) },
      redis: redis.path,
    })
    return new MemberHost({ namespace: host, options, onReport })
  })
  owner.teardown(() => Promise.all(members.map((member) => member.end('SIGKILL'))))
  await Promise.all(members.map((member) => member.start()))

  // Each client repeatedly appends to a random list through a random member.
  /** The list and the outcome (confirmed, refused or unknown) of each write. */
  const writes = new Map()
  const codes = {}
  const add = async (ring, list, by) => {
    const added = `w${writes.size}`
    const write = { name: `${ring}/${list}`, end: 'unknown' }
    writes.set(added, write)
    const { code } = await by.ask('add', { ring, key: list, added })
    if (code === undefined) write.end = 'confirmed'
    else if (NOT_HANDLED_CODES.includes(code)) write.end = 'refused'
    if (code !== undefined) codes[code] = (codes[code] ?? 0) + 1
    return code
  }
  const lists = Array.from({ length: LISTS }, (_, i) => `list ${i}`)
  const over = new AbortController()
  const client = async (_, index) => {
    for (let turn = index; !over.signal.aborted; turn++) {
      const up = members.filter(({ isUp }) => isUp)
      if (up.length > 0) await add(RINGS[turn % 4], random.one(lists), random.one(up))
      await sleep(random.between(10, 50))
    }
  }
  const clients = Promise.all(Array.from({ length: CLIENTS }, client))

  // Faults and configuration changes are started one at a time, but several can be active at once.
  const done = {}
  const under = new Set()
  const cuts = new Set()
  const cut = async (pairs, ms) => {
    for (const pair of pairs) cuts.add(pair)
    block()
    await sleep(ms)
    for (const pair of pairs) cuts.delete(pair)
    block()
  }
  const block = () => {
    members.forEach(({ namespace }, to) => {
      const from = addresses.filter((_, i) => cuts.has(`${i} ${to}`))
      namespace.rules(from.map((address) => `ip saddr ${address} drop`).join('\n '))
    })
  }
  /**
   * Runs `work` on a random member that no other fault is using. Does nothing if fewer than three
   * members are free.
   */
  const withMember = async (work) => {
    const free = members.filter(({ isBusy, isUp }) => isUp && !isBusy)
    if (free.length < 3) return
    const member = random.one(free)
    member.isBusy = true
    await work(member, members.indexOf(member)).finally(() => (member.isBusy = false))
  }
  const others = (index) => members.map((_, i) => i).filter((i) => i !== index)
  const all = new Set()
  const FAULTS = {
    kill: () =>
      withMember(async (member) => {
        await member.end('SIGKILL')
        await sleep(random.between(200, 4_000))
        await member.start()
      }),
    stop: () =>
      withMember(async ({ process: { child } }) => {
        child.kill('SIGSTOP')
        await sleep(random.between(300, 9_000))
        child.kill('SIGCONT')
      }),
    isolate: () =>
      withMember((_, index) => {
        const pairs = others(index).flatMap((i) => [`${i} ${index}`, `${index} ${i}`])
        return cut(pairs, random.between(500, 9_000))
      }),
    'cut one way': () =>
      withMember((_, index) =>
        cut([`${random.one(others(index))} ${index}`], random.between(500, 9_000)),
      ),
    halves: () => {
      const [a, b, ...rest] = random.shuffled(members.map((_, i) => i))
      return cut(
        rest.flatMap((i) => [a, b].flatMap((j) => [`${i} ${j}`, `${j} ${i}`])),
        random.between(2_000, 8_000),
      )
    },
    restart: () =>
      withMember(async (member) => {
        await member.end('SIGTERM')
        await member.start()
      }),
    weight: () => withMember((member) => member.ask('weight', { weight: random.one([0.5, 1, 2]) })),
    voters: () =>
      withMember(async (member) => {
        const next = random.shuffled(ids).slice(0, 3)
        const { code } = await member.ask('voters', { ids: next })
        if (code === undefined) shared.voters = next
      }),
    keys: () =>
      withMember(async (member) => {
        // Skip the rotation if a member may be down, because that member would need the new key to
        // be installed manually.
        if (members.some((other) => !other.isUp || (other.isBusy && other !== member))) return
        const key = newKey()
        const { code } = await member.ask('rotate', { key })
        if (code === undefined) shared.key = key
      }),
    postgres: async () => {
      await postgres.down()
      await sleep(random.between(100, 4_000))
      await postgres.up()
    },
    redis: async () => {
      await redis.end()
      await sleep(random.between(100, 4_000))
      await redis.start()
    },
    options: async () => {
      shared.generation++
      shared.slots = shared.slots === 16 ? 32 : 16
      for (const member of members) {
        while (member.isBusy) await sleep(50)
        member.isBusy = true
        await member.end('SIGTERM')
        await member.start()
        member.isBusy = false
      }
    },
  }
  const endAt = performance.now() + 1_000 * seconds
  const kinds = []
  const lacksWrites = () => {
    const confirmed = [...writes.values()].filter(({ end }) => end === 'confirmed')
    return confirmed.length < MIN_CONFIRMED && performance.now() < endAt + MAX_EXTENSION_MS
  }
  while (performance.now() < endAt || lacksWrites()) {
    if (kinds.length === 0) kinds.push(...random.shuffled(Object.keys(FAULTS)))
    const kind = kinds.pop()
    if (!under.has(kind)) {
      under.add(kind)
      done[kind] = (done[kind] ?? 0) + 1
      const deed = FAULTS[kind]().finally(() => {
        under.delete(kind)
        all.delete(deed)
      })
      all.add(deed)
    }
    await sleep(random.between(1_000, 4_000))
  }
  await Promise.all(all)
  over.abort()
  await clients

  const wrong = []
  const from = performance.now()
  const last = members.filter(({ isUp }) => isUp)
  const settle = async (ring, list) => {
    for (;;) {
      const code = await add(ring, list, random.one(last))
      if (code === undefined) return
      if (performance.now() > from + SETTLED_MS)
        return void wrong.push(`${ring}/${list} cannot be written: ${code}`)
      await sleep(200)
    }
  }
  await Promise.all(RINGS.flatMap((ring) => lists.map((list) => settle(ring, list))))
  const settledMs = Math.round(performance.now() - from)
  await Promise.all(members.map((member) => member.end('SIGTERM')))

  const written = await readAll(postgres, redis)
  const found = new Map()
  for (const [name, added] of written) {
    for (const id of added) {
      if (writes.get(id)?.name !== name)
        wrong.push(`${name} has ${id}, which was not written there`)
      if (found.has(id)) wrong.push(`${id} is twice in ${name}`)
      found.set(id, name)
    }
  }
  const count = { confirmed: 0, refused: 0, unknown: 0 }
  for (const [id, { name, end }] of writes) {
    count[end]++
    if (end === 'confirmed' && !found.has(id))
      wrong.push(`${id} was confirmed, and ${name} does not have it`)
    if (end === 'refused' && found.has(id))
      wrong.push(`${id} was called not handled, and ${name} has it`)
  }
  wrong.push(...findOwnershipOverlaps([...spans.values()]))
  return { seed, seconds, writes: count, changes: done, codes, faults, settledMs, wrong }
}

/** Reads all lists from both stores, as pairs of name and contents. */
async function readAll(postgres, redis) {
  const database = new pg.Client(postgres.url)
  await database.connect()
  const { rows } = await database.query('select name, ids from lists')
  await database.end()
  const client = await createClient({ socket: { path: redis.path } }).connect()
  const names = (await client.keys('leased-redis/*')).filter((name) => !name.includes('{'))
  const texts = await Promise.all(
    names.map(async (name) => [name, JSON.parse(await client.get(name))]),
  )
  client.destroy()
  return [...rows.map(({ name, ids }) => [name, ids]), ...texts]
}

/**
 * Finds the intervals in which two processes owned the same key, and returns a message for each.
 */
function findOwnershipOverlaps(spans) {
  return spans.flatMap((one) => {
    const others = spans.filter(({ what, pid, from }) => {
      return what === one.what && pid !== one.pid && from >= one.from && from < one.to
    })
    return others.map(({ what, from, to }) => {
      const ms = (Math.min(one.to, to) - from).toFixed(1)
      return `two members might act for ${what}, for ${ms} ms`
    })
  })
}

if (import.meta.url === pathToFileURL(process.argv[1]).href) {
  const { values } = parseArgs({
    options: {
      minutes: { type: 'string', default: '10' },
      seed: { type: 'string', default: '1' },
      careless: { type: 'boolean', default: false },
    },
  })
  const ends = []
  const owner = { teardown: (end) => void ends.unshift(end) }
  try {
    const options = {
      seconds: 60 * Number(values.minutes),
      seed: Number(values.seed),
      careless: values.careless,
    }
    const { wrong, ...figures } = await runHistory(owner, options)
    console.log(figures)
    for (const sentence of wrong.slice(0, 30)) console.log(`wrong: ${sentence}`)
    process.exitCode = wrong.length > 0 ? 1 : 0
  } finally {
    for (const end of ends) await end()
  }
}
