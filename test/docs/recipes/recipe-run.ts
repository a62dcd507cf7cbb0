import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { PGlite } from '@electric-sql/pglite'
import { simulate, type SimulatedNode, type SimulatedWorld, type SimulateOptions } from 'gyre/sim'
import pg from 'pg'
import type { Test } from 'tap'
import { servePglite } from '../../../examples/simulated-postgres/serve-pglite.js'
import { project } from '../../package/consumers/project.js'
import { assertUnique, NODES, runWorkload } from '../../sim/services/service-run.js'
import { watchRepairWindow } from './repair-window.js'

// Runs code from the manual or from examples/ as simulated processes, and judges it by its guarantee.
// CI runs the written plans, and the soak also runs the sweeps. To run other seeds:
//
//     TEST_ROUNDS=all RECIPE_SEEDS=31..40 \
//       node --import=./test/typescript.mjs FILE

export type Sql = (text: string, values?: unknown[]) => Promise<any[]>

export interface Clients {
  /** Performs operation `n`, and resolves with whether it has succeeded. */
  act(n: number): Promise<boolean>
  /** Runs after the recovery. Like `act`, it throws if the guarantee is broken. */
  verify?(): unknown
}

export interface Recipe {
  /** The files of the service, which can import `./member.js`. */
  readonly files?: Readonly<Record<string, string>>
  /** One of `files` or an absolute path, followed by its arguments. The default is `main.js`. */
  readonly command?: readonly string[] | ((node: SimulatedNode, seed: number) => readonly string[])
  readonly env?: Readonly<Record<string, string>>
  /** Whether the service gets an empty database, which DATABASE_URL and the PG variables name. */
  readonly needsPostgres?: boolean
  /** Whether the memory store has the only copies of the service's data. */
  readonly isInMemory?: boolean
  /** The time between two operations. */
  readonly intervalMs?: number
  readonly options?: Partial<SimulateOptions>
  clients(world: SimulatedWorld, sql: Sql): Clients | Promise<Clients>
}

export const DATABASE_URL = 'postgres://app@db.test/app'
const POSTGRES_ENV = { DATABASE_URL, PGHOST: 'db.test', PGUSER: 'app' }
/** A run in which fewer operations succeed has tested too little. */
const MIN_SUCCESS_SHARE = 0.1
/** In one sweep, further seeds replace at most this many runs with a loss that the guarantees do not cover. */
const MAX_EXCUSED_RUNS = 2
/** The messages with which the clients report missing data. No other failure is excused. */
const MISSING_DATA = /responds with 404|an increment was lost|cart \d+ lacks/
const MEMBER = readFileSync(new URL('member.js', import.meta.url), 'utf8')

let database: Promise<PGlite> | undefined

/**
 * Saves the files of a recipe, and returns a function that runs one simulation. Operations continue
 * for `durationMs`, and then until every node has recovered.
 */
export function prepareRecipe(t: Test, recipe: Recipe) {
  const { files, command = ['main.js'], needsPostgres, intervalMs } = recipe
  const folder = project(t, { 'package.json': '{"type":"module"}', 'member.js': MEMBER, ...files })
  const env = { ...(needsPostgres && POSTGRES_ENV), ...recipe.env }
  const defaults = { nodes: NODES, seed: 1, durationMs: 60_000, limitMs: 600_000 }

  return async (plan: Partial<SimulateOptions> = {}, watch?: (world: SimulatedWorld) => void) => {
    const db =
      needsPostgres &&
      (await (database ??= PGlite.create({
        startParams: [...PGlite.defaultStartParams, '-c', 'fsync=on'],
      })))
    const options = { ...defaults, ...recipe.options, ...plan }
    function program(node: SimulatedNode) {
      const [file, ...args] = typeof command === 'function' ? command(node, options.seed) : command
      node.exec(resolve(folder, file), { args, env })
    }
    return simulate({ program, ...options }, async (world) => {
      watch?.(world)
      if (db) servePglite(db).listen(5432, 'db.test')
      const pool = new pg.Pool({ connectionString: DATABASE_URL }).on('error', () => {})
      const sql: Sql = async (text, values) => (await pool.query(text, values)).rows
      const clients = await recipe.clients(world, sql)
      const work = await runWorkload(world, clients, options.durationMs, intervalMs)
      assert.ok(
        work.successes >= MIN_SUCCESS_SHARE * work.operations,
        `only ${work.successes} of ${work.operations} operations have succeeded`,
      )
      return work
    })
  }
}

/** Adds a test that runs `seeds` seeds of the service mix with glitches. `swarm` adjusts that mix. */
export function sweepRecipe(
  parent: Test,
  title: string,
  recipe: Recipe,
  seeds: number,
  swarm: SimulateOptions['swarm'] = {},
): void {
  const [first, last = first] = process.env.RECIPE_SEEDS?.split('..').map(Number) ?? [1, seeds]
  if (last < first) return
  void parent.test(`under random faults, ${title}`, async (t) => {
    const run = prepareRecipe(t, recipe)
    const mix = { mix: 'service', glitches: true, ...swarm } as const
    let excused = 0
    for (let seed = first; seed <= last + excused; seed++) {
      let hasReportedLoss = false
      function watch(world: SimulatedWorld): void {
        if (recipe.isInMemory) watchRepairWindow(world, () => (hasReportedLoss = true))
      }
      try {
        const work = await run({ seed, swarm: mix }, watch)
        t.pass(`seed ${seed}: ${work.successes} of ${work.operations} operations succeed`)
      } catch (error) {
        const { message } = error as Error
        const summary = `seed ${seed}: ${message.split('\n')[0]}`
        if (hasReportedLoss && MISSING_DATA.test(summary) && excused < MAX_EXCUSED_RUNS) {
          excused++
          t.comment(`${summary}, after a second fault before the backups were restored`)
        } else t.fail(summary, { log: message })
      }
    }
  })
}

/** Calls a handler of `serve` on node `n % NODES`. Resolves with undefined if the outcome is unknown. */
export async function call(n: number, path: string): Promise<any> {
  try {
    const signal = AbortSignal.timeout(3_000)
    const response = await fetch(`http://node-${n % NODES}:3000/${path}`, { signal })
    const text = await response.text()
    return response.ok ? JSON.parse(text) : undefined
  } catch {
    return undefined
  }
}

/** Repeats a call on one node after another until it has succeeded. */
export async function insist(world: SimulatedWorld, n: number, path: string): Promise<any> {
  for (; ; await world.sleep(300)) {
    const result = await call(n++, path)
    if (result !== undefined) return result
  }
}

export function assertOnce(found: unknown[], expected: unknown[], what: string): void {
  assertUnique(found, `${what} has duplicates`)
  const missing = expected.filter((one) => !found.includes(one))
  assert.equal(missing.length, 0, `${what} lacks ${missing}`)
}
