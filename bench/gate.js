// How gyre compares with other packages in the same run, so that a slow machine does not matter. Ends with 1
// if it has become much slower than it was:
//     npm run bench:gate
import { Ring } from 'gyre/ring'
import { benchForward } from './forward.js'
import { cpuSeconds, table } from './report.js'
import { benchRing } from './ring.js'
import { benchStart } from './start.js'

/**
 * By name: the ratio, and the least that passes, well below what was measured: one build had 1.3 to 3 times the
 * look-ups within minutes on shared cores. So the best of some rounds counts: code that
 * has become slower is so in each.
 */
const RATIOS = {
  'requests a CPU second: gyre to moleculer': { least: 1.6, of: forwarding },
  'CPU for bodies of 1 MB: a plain socket to gyre': { least: 0.5, of: largeBodies },
  "CPU of a start: Node alone to one with import 'gyre'": { least: 0.4, of: loading },
  'CPU a request, 128 at once to 10,000 at once': { least: 0.2, of: inFlight },
  'first computation of a ring: equal weights to unequal ones': { least: 0.35, of: weights },
  'look-ups a CPU second: gyre to consistent-hash': { least: 1, of: lookUps },
}
const ROUNDS = 4

/** Only the load with 128 at once: the rest takes time. */
const SHORT = { seconds: 1, singles: 100, steady: 0, burst: 0, larges: 0 }

async function forwarding() {
  const { gyre, moleculer } = await benchForward({ ...SHORT, only: ['gyre', 'moleculer'] })
  return gyre.perCpuSecond / moleculer.perCpuSecond
}

/** A request must cost hardly more the more of them are under way. */
async function inFlight() {
  const { gyre } = await benchForward({ ...SHORT, burst: 10_000, only: ['gyre'] })
  return 1e6 / gyre.perCpuSecond / gyre.burstCpuMicros
}

async function largeBodies() {
  const sizes = { ...SHORT, seconds: 0.1, larges: 40, only: ['gyre', 'socket'] }
  const { gyre, socket } = await benchForward(sizes)
  return socket.cpuMsPerMb / gyre.cpuMsPerMb
}

async function loading() {
  const { bare, loaded } = await benchStart({ rounds: 3, agents: 0 })
  return bare.cpuMs / loaded.cpuMs
}

function weights() {
  const first = (weightOf) => {
    const members = Array.from({ length: 300 }, (_, i) => ({ id: `m-${i}`, weight: weightOf(i) }))
    const ring = new Ring({ slots: 16_384 })
    const before = cpuSeconds()
    ring.update(members)
    return cpuSeconds() - before
  }
  return first(() => 1) / first((i) => 1 + (i % 5))
}

function lookUps() {
  const { lookups, consistentHash } = benchRing({ rounds: 3, large: false })
  return lookups.middle / consistentHash.middle
}

const rows = [['', 'now', 'at least']]
for (const [name, { least, of }] of Object.entries(RATIOS)) {
  const ratios = []
  while (ratios.length < ROUNDS && !ratios.some((ratio) => ratio >= least)) ratios.push(await of())
  const ratio = Math.max(...ratios)
  if (ratio < least) process.exitCode = 1
  rows.push([name, ratio.toFixed(2), least.toFixed(2)])
}
console.log(table('speed beside others', rows).join('\n'))
