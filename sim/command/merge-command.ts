import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { Terminal } from '../../lib/terminal/index.js'
import { SimError } from '../plans/sim-error.js'
import type { SimFlags } from './flags.js'
import type { SweepReport } from '../runs/sweep.js'
import { parseSeeds, reportSweep } from './sweep-command.js'

/**
 * Implements `gyre sim merge`, which combines the result files of a sharded sweep and evaluates
 * them together.
 */
export function mergeCommand(
  _name: string | undefined,
  flags: SimFlags,
  terminal: Terminal,
  paths: readonly string[],
): number {
  const files = paths.flatMap(filesAt)
  if (files.length === 0) {
    const where = paths.map((path) => ` in ${path}`).join()
    throw new SimError(
      'USAGE',
      `no result files to merge${where}; create them with 'gyre sim sweep --shard I/N --result FILE'`,
    )
  }
  const shards = files.map((file) => readSweepReport(file))
  const [{ scenario, seeds, shard, sometimes, namedFaults, expect, budget }] = shards
  const count = Number(shard.split('/')[1])
  shards.forEach((one, i) => {
    const isSame =
      one.scenario === scenario && one.seeds === seeds && one.shard.endsWith(`/${count}`)
    if (isSame) return
    const expected = `${scenario}, seeds ${seeds}, in ${count} shards`
    const got = `${one.scenario}, seeds ${one.seeds}, shard ${one.shard}`
    throw new SimError(
      'USAGE',
      `${files[i]} belongs to a different sweep: expected ${expected}, got ${got}`,
    )
  })
  const numbers = shards.map((one) => Number(one.shard.split('/')[0]))
  const twice = numbers.find((number, i) => numbers.indexOf(number) < i)
  if (twice !== undefined)
    throw new SimError('USAGE', `shard ${twice}/${count} was given more than once`)
  const missing = Array.from({ length: count }, (_, i) => i + 1).filter((n) => !numbers.includes(n))
  if (missing.length > 0) {
    throw new SimError(
      'USAGE',
      `${missing.length} of ${count} shards are missing: ${missing.join()}`,
    )
  }
  const runs = shards.flatMap((one) => one.runs).toSorted((a, b) => a.seed - b.seed)
  const [first, last] = parseSeeds(seeds)
  const whole: SweepReport = {
    scenario,
    seeds,
    shard: '1/1',
    cpuSeconds: shards.reduce((sum, one) => sum + one.cpuSeconds, 0),
    interrupted: shards.some(({ interrupted }) => interrupted),
    sometimes,
    namedFaults,
    met: [...new Set(shards.flatMap(({ met }) => met))].toSorted(),
    expect,
    budget,
    runs,
  }
  return reportSweep(whole, last - first + 1, flags, terminal)
}

/**
 * Returns the JSON files in a folder, or the path itself if it refers to a file. Folders are
 * accepted because Windows shells do not expand `*.json`.
 */
function filesAt(path: string): string[] {
  if (!statSync(path, { throwIfNoEntry: false })?.isDirectory()) return [path]
  const names = readdirSync(path).filter((name) => name.endsWith('.json'))
  return names.map((name) => join(path, name))
}

function readSweepReport(file: string): SweepReport {
  let report: SweepReport
  try {
    report = JSON.parse(readFileSync(file, 'utf8')) as SweepReport
  } catch (error) {
    throw new SimError('USAGE', `cannot read ${file}: ${(error as Error).message}`)
  }
  if (typeof report?.shard === 'string' && Array.isArray(report.runs)) return report
  throw new SimError(
    'USAGE',
    `${file}: expected a result file written by 'gyre sim sweep --result'`,
  )
}
