// Measures key lookups and membership updates of the hash ring. Lookups are compared with the npm
// packages hashring (with its cache disabled) and consistent-hash. All rates are per second of CPU
// time.
import ConsistentHash from 'consistent-hash'
import { createRequire } from 'node:module'
import { Ring } from 'gyre/ring'
import { cpuSeconds, formatNumber, median, table } from './report.js'

const HashRing = createRequire(import.meta.url)('hashring')

/** Returns distinct keys of 6 to 8 characters, which is typical for a service. */
function shortKeys(count) {
  return Array.from({ length: count }, (_, i) => `user:${i.toString(36)}`)
}

/**
 * Returns keys of 25 characters as flat strings, like keys that arrive from the network. V8 would
 * otherwise store the result of the template literal as a rope of substrings.
 */
function longKeys(count) {
  return Array.from({ length: count }, (_, i) => {
    return Buffer.from(`tenant-17/session-${String(i).padStart(7, '0')}`).toString('latin1')
  })
}

/**
 * Measures lookups per CPU second. Returns the best and the median (`middle`) of several rounds,
 * because other programs may disturb a single round.
 */
function measureLookups(owner, keys, rounds, passes) {
  const rates = []
  for (let round = 0; round < rounds; round++) {
    const before = cpuSeconds()
    let found = 0
    for (let pass = 0; pass < passes; pass++) found += lookUpAll(owner, keys)
    rates.push(found / (cpuSeconds() - before))
    if (found !== keys.length * passes) throw new Error('a lookup returned no owner')
  }
  return { best: Math.max(...rates), middle: median(rates) }
}

function lookUpAll(owner, keys) {
  let found = 0
  for (let i = 0; i < keys.length; i++) if (owner(keys[i]) !== undefined) found++
  return found
}

/** @param {{ keys?: number, members?: number, rounds?: number, large?: boolean }} sizes */
export function benchRing(sizes = {}) {
  const { keys: count = 10_000, members = 10, rounds = 7, large = true } = sizes
  const names = Array.from({ length: members }, (_, i) => `10.0.0.${i}:7946`)
  const ring = new Ring()
  ring.update(names.map((id) => ({ id })))
  const hashring = new HashRing(names)
  // hashring throws if its cache size is 0, so replace the cache with one that stores nothing.
  hashring.cache = { get: () => undefined, set: () => {} }
  const consistent = new ConsistentHash()
  for (const name of names) consistent.add(name)
  const [short, long] = [shortKeys(count), longKeys(count)]
  const scale = Math.max(1, Math.round(2_000_000 / count))
  const owners = {
    gyre: { lookUp: (key) => ring.owner(key), passes: scale },
    hashring: { lookUp: (key) => hashring.get(key), passes: Math.max(1, scale >> 5) },
    consistentHash: { lookUp: (key) => consistent.get(key), passes: Math.max(1, scale >> 2) },
  }
  const measure = ({ lookUp, passes }, keys) => measureLookups(lookUp, keys, rounds, passes)
  const results = {
    lookups: measure(owners.gyre, short),
    hashring: measure(owners.hashring, short),
    consistentHash: measure(owners.consistentHash, short),
    lookups25: measure(owners.gyre, long),
    hashring25: measure(owners.hashring, long),
    consistentHash25: measure(owners.consistentHash, long),
  }
  return large
    ? { ...results, ...benchChange(1_000, 65_536), unequal: benchUnequal(1_000, 65_536) }
    : results
}

/** Measures the CPU time in milliseconds to add a member to a large ring and to remove it. */
function benchChange(members, slots) {
  const names = Array.from({ length: members }, (_, i) => ({ id: `member-${i}` }))
  const ring = new Ring({ slots })
  ring.update(names)
  const [joins, leaves] = [[], []]
  const timed = (update) => {
    const before = cpuSeconds()
    update()
    return 1_000 * (cpuSeconds() - before)
  }
  for (let i = 0; i < 9; i++) {
    joins.push(timed(() => ring.update([...names, { id: `joiner-${i}` }])))
    leaves.push(timed(() => ring.update(names)))
  }
  // A cluster applies an update incrementally. Measure how long the longest step blocks the event
  // loop.
  let sliceMs = 0
  for (let i = 0; i < 5; i++) {
    const members = i % 2 === 0 ? [...names, { id: 'sliced' }] : names
    const change = ring.updating(members)
    for (let isDone = false; !isDone;) {
      const before = cpuSeconds()
      isDone = change.next().done === true
      sliceMs = Math.max(sliceMs, 1_000 * (cpuSeconds() - before))
    }
  }
  return { joinMs: median(joins), leaveMs: median(leaves), sliceMs, ringBytes: bytesOf(ring) }
}

/**
 * Measures the CPU time in milliseconds to compute a ring with five different weights and three
 * replicas per slot, and to add one member to that ring.
 */
function benchUnequal(members, slots) {
  const weighted = Array.from({ length: members }, (_, i) => ({
    id: `m-${i}`,
    weight: 1 + (i % 5),
  }))
  const ring = new Ring({ slots, replicas: 3 })
  const timed = (list) => {
    const before = cpuSeconds()
    ring.update(list)
    return 1_000 * (cpuSeconds() - before)
  }
  const firstMs = timed(weighted)
  const joins = []
  for (let i = 0; i < 9; i++) {
    joins.push(timed([...weighted, { id: `joiner-${i}` }]))
    ring.update(weighted)
  }
  return { firstMs, joinMs: median(joins) }
}

/** Returns the total size in bytes of all typed arrays that are reachable from `value`. */
function bytesOf(value, seen = new Set()) {
  if (typeof value !== 'object' || value === null || seen.has(value)) return 0
  seen.add(value)
  if (ArrayBuffer.isView(value)) return value.byteLength
  return Object.values(value).reduce((sum, part) => sum + bytesOf(part, seen), 0)
}

export function describeRing(results) {
  const { joinMs, leaveMs, sliceMs, ringBytes, unequal } = results
  const row = (label, field) => [
    label,
    ...[results[field], results[`${field}25`]].map(({ middle }) => formatNumber(middle / 1e6, 1)),
  ]
  const lookups = table('Millions of lookups per CPU second, with 10 members', [
    ['Library', 'Keys of 6 to 8 characters', 'Keys of 25 characters'],
    row('gyre', 'lookups'),
    row('consistent-hash', 'consistentHash'),
    row('hashring, cache disabled', 'hashring'),
  ])
  if (joinMs === undefined) return lookups
  const updates = table('Updating a ring of 1,000 members and 65,536 slots', [
    ['Measurement', 'gyre'],
    ['Adding a member (ms of CPU)', formatNumber(joinMs, 1)],
    ['Removing a member (ms of CPU)', formatNumber(leaveMs, 1)],
    ['Longest step of an incremental update (ms of CPU)', formatNumber(sliceMs, 1)],
    ['Memory (KiB)', formatNumber(ringBytes / 1_024)],
    [
      'Initial computation with 5 weights and 3 replicas (ms of CPU)',
      formatNumber(unequal.firstMs),
    ],
    ['Adding a member with 5 weights and 3 replicas (ms of CPU)', formatNumber(unequal.joinMs, 1)],
  ])
  return [...lookups, ...updates]
}
