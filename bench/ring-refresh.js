// Measures the CPU cost of a datagram for its sender and receiver, with and without an open ring. A
// ring is recomputed when the membership changes, but an ordinary message must not trigger that
// work. The benchmark runs in the simulator, so the results include only gyre's code and no I/O.
import { simulate } from 'gyre/sim'
import { cpuSeconds, formatNumber, median, table } from './report.js'

/**
 * Returns the CPU time in microseconds to send and receive one datagram in a cluster of `nodes`
 * members.
 */
async function measureDatagram(nodes, slots, count, rounds) {
  const body = Buffer.alloc(64)
  return simulate({ nodes, limitMs: 1e9 }, async (world) => {
    const clusters = await world.joinAll()
    await world.until(() => clusters.every(({ members }) => members.length === nodes), 120_000)
    const rings = slots > 0 ? clusters.map((cluster) => cluster.ring('bench', { slots })) : []
    await Promise.all(rings.map((ring) => ring.settled({ timeoutMs: 120_000 })))
    const [from, to] = clusters
    let received = 0
    to.handle('bench', () => void received++)
    const times = []
    for (let round = 0; round <= rounds; round++) {
      const before = cpuSeconds()
      for (let i = 0; i < count; i++) await from.send(to.id, 'bench', body)
      const expected = (round + 1) * count
      await world.until(() => received >= expected, 60_000)
      // The first round is a warm-up and is not recorded.
      if (round > 0) times.push(((cpuSeconds() - before) * 1e6) / count)
    }
    return median(times)
  })
}

/** @param {{ sizes?: number[], slots?: number, count?: number, rounds?: number }} sizes */
export async function benchRingRefresh({
  sizes = [16, 100],
  slots = 1_024,
  count = 2_000,
  rounds = 5,
} = {}) {
  const rows = []
  for (const nodes of sizes) {
    const without = await measureDatagram(nodes, 0, count, rounds)
    const withRing = await measureDatagram(nodes, slots, count, rounds)
    rows.push({ nodes, slots, without, withRing, times: withRing / without })
  }
  return { rows }
}

export function describeRingRefresh({ rows }) {
  return table('CPU time to send and receive one datagram', [
    ['Cluster', 'Without a ring (µs)', 'With a ring (µs)', 'Ratio'],
    ...rows.map(({ nodes, slots, without, withRing, times }) => [
      `${nodes} members, ${formatNumber(slots)} slots`,
      without.toFixed(0),
      withRing.toFixed(0),
      times.toFixed(2),
    ]),
  ])
}
