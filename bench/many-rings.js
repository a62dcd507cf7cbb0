// Measures the CPU time that a member needs to open many rings and to keep them open while idle.
// The benchmark runs in the simulator, so the results include only gyre's code and no I/O.
import { simulate } from 'gyre/sim'
import { cpuSeconds, table } from './report.js'

/** @param {{ members?: number, rings?: number[], seconds?: number }} sizes */
export async function benchManyRings({ members = 3, rings = [1, 100, 1_000], seconds = 60 } = {}) {
  const rows = []
  for (const count of rings) rows.push(await measureRings(members, count, seconds))
  return { members, rows }
}

function measureRings(members, count, seconds) {
  return simulate({ nodes: members, checks: false, limitMs: 1e9 }, async (world) => {
    const clusters = await world.joinAll()
    const started = cpuSeconds()
    const rings = clusters.flatMap((cluster) =>
      Array.from({ length: count }, (_, i) => cluster.ring(`ring-${i}`, { slots: 64 })),
    )
    const opened = cpuSeconds()
    await Promise.all(rings.map((ring) => ring.settled({ timeoutMs: 120_000 })))
    const settled = cpuSeconds()
    await world.sleep(seconds * 1_000)
    const idle = cpuSeconds() - settled
    return {
      rings: count,
      openMs: ((opened - started) * 1_000) / members,
      settleMs: ((settled - opened) * 1_000) / members,
      idleMs: (idle * 1_000) / members / seconds,
    }
  })
}

export function describeManyRings({ members, rows }) {
  return table(`CPU time per member, with ${members} members and 64 slots per ring`, [
    ['Rings', 'Opening (ms)', 'Assigning all slots (ms)', 'Idle (ms per second)'],
    ...rows.map(({ rings, openMs, settleMs, idleMs }) => [
      `${rings}`,
      openMs.toFixed(0),
      settleMs.toFixed(0),
      idleMs.toFixed(2),
    ]),
  ])
}
