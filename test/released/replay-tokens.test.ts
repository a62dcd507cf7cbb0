import { execFile } from 'node:child_process'
import { mkdirSync, symlinkSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import t from 'tap'
import { decodeToken } from '../../sim/runs/token.js'
import { entryOf } from '../sim/exec/programs.js'
import '../support/children.js'
import { isFullSize } from '../support/soak.js'
import { built, PREVIOUS_RELEASE } from './releases.js'

// Replays the tokens of a user's simulation. stored.test.ts does the same for scenarios.

const SEEDS = isFullSize ? 12 : 1
const PROJECT = {
  'service.cjs': `require('gyre').joinCluster().then((cluster) => {
      const ring = cluster.ring('users', { slots: 8 })
      require('node:http').createServer(async (request, response) => {
        const signal = AbortSignal.timeout(300)
        const stored = await fetch('http://db.test', { signal }).then((reply) => reply.text(), String)
        response.end([stored, ring.owned.length, Date.now(), Math.random()].join())
      }).listen(80)
      process.on('SIGTERM', () => cluster.leave().then(() => process.exit()))
    })`,
  // The trace omits the bytes of sockets, so the error contains every response and its time.
  'a.sim.mjs': `import { createServer } from 'node:http'
    import { simulation } from 'gyre/sim'
    const program = (node) => node.exec('service.cjs')
    const faults = ['store', 'kill', 'leave', 'restart', 'crash', 'step'].map((kind, i) => {
      return { kind, atMs: 3_000 + 6_000 * i, forMs: kind === 'store' ? 4_000 : undefined, nodes: [i % 3] }
    })
    export default simulation({ nodes: 3, swarm: {}, faults, program }, async (world) => {
      createServer((request, response) => response.end('stored')).listen(80, 'db.test')
      const seen = []
      for (let i = 0; world.now < 45_000; i++) {
        await world.sleep(1_000)
        const reply = fetch('http://node-' + (i % 3), { signal: AbortSignal.timeout(500) })
        seen.push(await reply.then((one) => one.text(), (error) => error.name), world.now)
      }
      throw new Error(seen.join(' '))
    })`,
}

async function resultsOf(t, build, commands) {
  const cwd = dirname(entryOf(t, PROJECT))
  mkdirSync(join(cwd, 'node_modules'))
  symlinkSync(build, join(cwd, 'node_modules/gyre'), 'junction')
  const results = []
  for (const command of commands) {
    const args = [
      '--liftoff-only',
      join(build, 'dist/lib/cli/main.js'),
      'sim',
      ...command.split(' '),
      '--json',
    ]
    // Every run of this simulation fails.
    const { stdout, stderr } = await promisify(execFile)(process.execPath, args, { cwd }).catch(
      (error) => error,
    )
    t.equal(stderr, '')
    const { token, hash, violations } = JSON.parse(stdout)
    results.push({ token, hash, responses: violations[0].what })
  }
  return results
}

t.test(
  "the previous release's tokens are rejected if and only if their runs have changed",
  async (t) => {
    const runs = Array.from({ length: SEEDS }, (_, i) => `run a.sim.mjs --seed=${i + 1}`)
    const old = await resultsOf(t, built(PREVIOUS_RELEASE), runs)
    for (const { responses } of old) t.match(responses, /stored,.*Error.*stored,/)
    const current = await resultsOf(t, process.cwd(), runs)
    const hasChanged = old.some(
      ({ hash, responses }, at) => hash !== current[at].hash || responses !== current[at].responses,
    )
    const advice = 'runs have changed: raise VERSION in sim/runs/token.ts'
    if (hasChanged) t.throws(() => decodeToken(old[0].token), /older version of gyre/, advice)
    const replayable = hasChanged ? current : old
    const replays = replayable.map(({ token }) => `replay ${token}`)
    t.same(await resultsOf(t, process.cwd(), replays), replayable)
  },
)
