// The part of the entities benchmark that compares the costs of a short log and a long log.
import { randomBytes } from 'node:crypto'
import { until } from '../../test/support/until.js'
import { median, sleep } from '../report.js'
import { loadBuild } from './build.js'
import { connect } from './connect.js'
import { descendantCpuMs } from './costs.js'
import { withServers } from './servers.js'

const SHORT_BYTES = 100_000
const ENTRY_BYTES = 200
/** The number of entries that one call appends while a log is being filled. */
const FILL_ENTRIES = 2_000
const READ_ENTRIES = 50
/** Both logs are filled with whole pages, so that their newest entries span equally many pages. */
const PAGE_ENTRIES = 40
/** The time without a write after which the background work is assumed to have finished. */
const QUIET_MS = 200

/** Returns a store that counts the bytes that are written to `store`, and the rows that are loaded. */
function counting(store, counts) {
  const open = (context) => {
    const table = store.open(context)
    return {
      load: (key) => (counts.loads++, table.load(key)),
      commit: (key, etag, row) => {
        counts.bytes += row?.data.length ?? 0
        return table.commit(key, etag, row)
      },
      due: (now, page) => table.due(now, page),
      keys: (page) => table.keys(page),
      close: () => table.close?.(),
    }
  }
  return { open }
}

function defineRoom({ Entity, EntityLog }) {
  return class Room extends Entity {
    state = {}
    history = new EntityLog(this, 'history')

    /** The entries are random, so that a database cannot compress them. */
    append(count) {
      const text = randomBytes((count * ENTRY_BYTES * 3) / 4).toString('base64')
      for (let at = 0; at < text.length; at += ENTRY_BYTES) {
        this.history.append(text.slice(at, at + ENTRY_BYTES))
      }
    }

    async read(from) {
      const { length } = await this.history.read({ from, limit: READ_ENTRIES })
      if (length !== READ_ENTRIES) throw new Error(`read ${length} entries`)
    }
  }
}

/** Also waits for the pages, whose writes would otherwise be added to the costs of the next trial. */
async function fill(room, counts, bytes) {
  const entries = PAGE_ENTRIES * Math.floor(bytes / ENTRY_BYTES / PAGE_ENTRIES)
  for (let left = entries; left > 0; left -= FILL_ENTRIES) {
    await room.append(Math.min(left, FILL_ENTRIES))
  }
  for (let written; written !== counts.bytes; await sleep(QUIET_MS)) written = counts.bytes
}

/** Returns the average costs of an operation. The CPU time includes that of the database. */
export async function average(counts, times, operation) {
  const sample = () => {
    const { user, system } = process.cpuUsage()
    return { ...counts, cpuMicros: user + system + 1_000 * descendantCpuMs() }
  }
  const before = sample()
  for (let count = 0; count < times; count++) await operation()
  const after = Object.entries(sample())
  return Object.fromEntries(after.map(([name, value]) => [name, (value - before[name]) / times]))
}

async function measureRoom(room, counts, appends) {
  const append = await average(counts, appends, () => room.append(1))
  const newest = await average(counts, appends / 4, () => room.read())
  const oldest = await average(counts, appends / 4, () => room.read(0))
  return {
    appendMicros: append.cpuMicros,
    appendBytes: append.bytes,
    newestMicros: newest.cpuMicros,
    newestLoads: newest.loads,
    oldestMicros: oldest.cpuMicros,
    oldestLoads: oldest.loads,
  }
}

/** Whether both members own slots, and no slot is moving. Their shares need not be equal. */
export function isStable(cluster) {
  const [{ settled, unowned, moving, shares }] = cluster.status().rings
  const owners = shares.filter(({ owned }) => owned > 0).length
  return cluster.readiness().ready && settled && unowned + moving === 0 && owners === 2
}

async function measureStore(gyre, server, { logBytes, logAppends, logRounds }) {
  const [store, disconnect] = connect(gyre, server)
  const counts = { bytes: 0, loads: 0 }
  const clusters = [await gyre.joinCluster({ bind: '127.0.0.1:0' })]
  try {
    const seeds = [clusters[0].self.endpoint]
    clusters.push(await gyre.joinCluster({ bind: '127.0.0.1:0', seeds }))
    const options = { store: counting(store, counts), ring: { slots: 16 } }
    const types = clusters.map((one) => gyre.entities(one, 'rooms', defineRoom(gyre), options))
    await until(() => clusters.every(isStable))
    // `ring.owns` would be false for a moment after the process has been short of CPU time.
    const roomOf = (key) => types.find(({ ring }) => ring.owned.includes(ring.slotOf(key))).get(key)
    await fill(roomOf('long'), counts, logBytes)
    const trials = { short: [], long: [] }
    // The first round is a warm-up. Each round has a new short log, because the appends lengthen it.
    for (let round = 0; round <= logRounds; round++) {
      await fill(roomOf(`short-${round}`), counts, SHORT_BYTES)
      trials.short.push(await measureRoom(roomOf(`short-${round}`), counts, logAppends))
      trials.long.push(await measureRoom(roomOf('long'), counts, logAppends))
    }
    return [
      { bytes: SHORT_BYTES, ...mediansOf(trials.short.slice(1)) },
      { bytes: logBytes, ...mediansOf(trials.long.slice(1)) },
    ]
  } finally {
    await Promise.all(clusters.map((cluster) => cluster.close()))
    await disconnect()
  }
}

function mediansOf(trials) {
  const of = (name) => [name, median(trials.map((trial) => trial[name]))]
  return Object.fromEntries(Object.keys(trials[0]).map(of))
}

/** Measures appends and reads on two members, which share this process. */
export async function measureLogs(settings) {
  const gyre = await loadBuild(process.cwd())
  const results = {}
  for (const system of settings.stores) {
    await withServers([system], async (servers) => {
      for (const server of servers) results[system] = await measureStore(gyre, server, settings)
    })
  }
  return results
}
