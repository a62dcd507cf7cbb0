import { execFile } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import t from 'tap'
import '../support/children.js'
import { type Endpoint, joinCluster } from '../../lib/index.js'
import {
  bindUdp,
  StreamRefused,
  StreamUnanswered,
  type Transport,
} from '../../lib/network/transport/index.js'
import { simulate } from '../../sim/index.js'
import { until } from '../support/until.js'

// Simulates Windows behaviour that affects more than one module. See docs/reference/platforms.md.

const run = promisify(execFile)

/**
 * Imitates two Windows behaviours: `path.relative` returns backslashes, and `cpSync` copies nothing
 * unless it is given a filter, as happens under `C:\Users\é`.
 */
const AS_ON_WINDOWS = `
import fs from 'node:fs'
import path from 'node:path'
import { syncBuiltinESMExports } from 'node:module'
const [{ cpSync }, { relative }] = [fs, path]
fs.cpSync = (from, to, options) => options?.filter && cpSync(from, to, options)
path.relative = (from, to) => relative(from, to).replaceAll('/', '\\\\')
syncBuiltinESMExports()
`

t.test('the build and gyre init work with Windows paths', async (t) => {
  const cwd = join(t.testdir(), 'é', 'gyre')
  mkdirSync(cwd, { recursive: true })
  const sources = 'lib sim page proto examples build rules.js package.json README.md LICENSE'
  for (const name of `${sources} tsconfig.json tsconfig.build.json`.split(' ')) {
    cpSync(name, join(cwd, name), { recursive: true })
  }
  symlinkSync(resolve('node_modules'), join(cwd, 'node_modules'))
  writeFileSync(join(cwd, 'windows.mjs'), AS_ON_WINDOWS)
  const node = (...args: string[]) => {
    return run(process.execPath, ['--import=./windows.mjs', ...args], { cwd })
  }
  await node('build/main.js')
  t.match((await node('dist/lib/cli/main.js', 'sim', 'list')).stdout, /^ +partition /m)
  writeFileSync(join(cwd, 'dist/published'), '')
  await node('dist/lib/cli/main.js', 'init', '../shop')
  t.ok(existsSync(join(cwd, '../shop/src/main.ts')))
})

t.test('timers that fire up to 16 ms late do not make a member degraded or suspect', async (t) => {
  const faults = [{ kind: 'jitter', nodes: [0, 1, 2, 3], atMs: 0, with: { ms: 16 } }] as const
  for (const profile of ['local', 'lan'] as const) {
    await simulate(
      { nodes: 4, profile, checks: false, durationMs: 130_000, faults },
      async (world) => {
        const clusters = await world.joinAll()
        const doubted: string[] = []
        for (const cluster of clusters) {
          cluster.on(
            'member',
            ({ id, state, degraded }) => (degraded || state !== 'alive') && doubted.push(id),
          )
        }
        await world.sleep(120_000)
        t.same(doubted, [], profile)
        // The `lan` profile does not count delays below 16 ms as late ticks.
        t.equal(
          clusters.some(({ stats }) => stats.lateTicks > 0),
          profile === 'local',
        )
      },
    )
  }
})

t.test(
  'a killed process is declared faulty even if refused connections take 2 s to fail',
  async (t) => {
    const transports: Transport[] = []
    const transport = async (bind: Endpoint): Promise<Transport> => {
      const udp = await bindUdp(bind)
      const connect = udp.connect.bind(udp)
      udp.connect = (to, timeoutMs) => {
        return connect(to, timeoutMs).catch(async (error) => {
          if (!(error instanceof StreamRefused)) throw error
          await sleep(Math.min(timeoutMs, 2_000))
          throw timeoutMs < 2_000 ? new StreamUnanswered(error.message) : error
        })
      }
      transports.push(udp)
      return udp
    }
    const first = await joinCluster({ id: 'a', transport })
    const clusters = [first]
    t.teardown(() => Promise.all(clusters.map((cluster) => cluster.close())))
    for (const id of ['b', 'c', 'd']) {
      clusters.push(await joinCluster({ id, transport, seeds: [first.self.endpoint] }))
    }
    await until(() => clusters.every(({ members }) => members.length === 4))
    const dead = new Set<string>()
    const survivors = clusters.slice(0, 3)
    for (const cluster of survivors) {
      cluster.on(
        'member',
        ({ id, state }) => state === 'faulty' && dead.add(`${cluster.id}: ${id}`),
      )
    }
    clusters[3].on('fault', () => {})
    await transports[3].close()
    await until(() => dead.size >= 3)
    t.same([...dead].toSorted(), ['a: d', 'b: d', 'c: d'])
  },
)
