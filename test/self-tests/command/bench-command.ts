import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { speedOf, WORKLOADS, type Speed, type Workload } from '../speed/speed.js'
import { EventQueueBenchmark } from '../speed/event-queue-benchmark.js'
import { SimError } from '../../../sim/plans/sim-error.js'
import type { SelfTestFlags } from './flags.js'
import type { Terminal } from '../../../lib/terminal/index.js'
import { EXIT } from '../../../sim/command/exit-codes.js'

/** Reference speed of the PeerSim simulator on its averaging protocol, in events per CPU second. */
const PEERSIM_EVENTS_PER_SECOND = 3.6e6
const CYCLES = 100

/**
 * Implements `npm run sim -- bench`. If several workloads are selected, each runs in its own process so
 * that its memory use is measured separately.
 */
export function benchCommand(
  _name: string | undefined,
  flags: SelfTestFlags,
  terminal: Terminal,
): number {
  return bench(WORKLOADS, flags, terminal)
}

export function bench(
  workloads: readonly Workload[],
  flags: Pick<SelfTestFlags, 'only' | 'json'>,
  terminal: Pick<Terminal, 'out'>,
): number {
  const names = flags.only?.split(',') ?? workloads.map(({ name }) => name)
  const wanted = workloads.filter(({ name }) => names.includes(name))
  if (wanted.length === 0) {
    const known = WORKLOADS.map(({ name }) => name).join(', ')
    throw new SimError('USAGE', `--only: expected one of ${known}, got "${flags.only}"`)
  }
  const alone = wanted.length === 1
  const results = wanted.map((workload) => {
    const speed = alone ? speedOf(workload) : measureInChildProcess(workload)
    if (!flags.json) for (const line of formatWorkload(workload, speed)) terminal.out(line)
    return Object.assign(speed, { workload, ok: meetsGate(workload, speed) })
  })
  const events = new EventQueueBenchmark().run(CYCLES).speed
  const averaging = {
    eventsPerSecond: events,
    peersim: PEERSIM_EVENTS_PER_SECOND,
    times: events / PEERSIM_EVENTS_PER_SECOND,
  }
  const ok = results.every((result) => result.ok)
  if (flags.json) terminal.out(JSON.stringify({ ok, results, averaging }))
  else {
    const million = (events / 1e6).toFixed(1)
    terminal.out(
      `averaging protocol on 10,000 nodes: ${million} million events per CPU second (reference value for PeerSim: ${PEERSIM_EVENTS_PER_SECOND / 1e6} million)`,
    )
  }
  return benchExitCode(ok)
}

/** Returns the exit code of the benchmark, given whether every workload met its limits. */
export function benchExitCode(ok: boolean): number {
  return ok ? EXIT.pass : EXIT.gate
}

function measureInChildProcess({ name }: Workload): Speed {
  const main = fileURLToPath(new URL('./main.js', import.meta.url))
  const args = [...process.execArgv, main, 'bench', '--only', name, '--json']
  // Ignore the exit code, because the child process prints its results even if a workload fails to
  // meet a limit.
  const { stdout } = spawnSync(process.execPath, args, { encoding: 'utf8' })
  return (JSON.parse(stdout) as { results: Speed[] }).results[0]
}

function meetsGate(workload: Workload, speed: Speed): boolean {
  return (
    speed.relative >= workload.least &&
    speed.megabytes <= workload.megabytes &&
    speed.violations === 0
  )
}

/** Formats the measured speed and memory use of one workload, together with its limits. */
export function formatWorkload(workload: Workload, speed: Speed): string[] {
  const { nodes, crashes, least, megabytes } = workload
  const what = `${nodes.toLocaleString('en')} nodes, ${crashes} crashes, ${workload.seconds} s`
  const each = `${speed.relative.toFixed(2)} after adjusting for machine speed (minimum ${least})`
  const rate = `${speed.rate.toFixed(1)} virtual seconds per CPU second, ${each}`
  const memory = `${Math.round(speed.megabytes)} MB${megabytes === Infinity ? '' : ` (limit ${megabytes})`}`
  const events = `${(speed.eventsPerSecond / 1e6).toFixed(2)} M events/s`
  const verdict = meetsGate(workload, speed) ? '' : '  OUTSIDE LIMITS'
  return [`${what.padEnd(28)} ${rate}, ${memory}, ${events}${verdict}`]
}
