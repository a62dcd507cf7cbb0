import t from 'tap'
import { simulate } from '../../../../sim/index.js'
import { simulationFaults } from '../../../../sim/simulate/world/simulation-faults.js'
import { entryOf } from '../../exec/programs.js'

const SLOW_STOP = `setInterval(() => {}, 1000)
  process.on('SIGTERM', () => setTimeout(() => process.exit(), 35_000))`

t.test('an entry file is killed after its own graceMs, or that of the simulation', async (t) => {
  const entry = entryOf(t, { 'main.cjs': SLOW_STOP })
  const exitCode = (graceMs?, ofProcess?) =>
    simulate({ nodes: 1, graceMs }, async (world) => {
      world.node(0).exec(entry, { graceMs: ofProcess })
      await world.sleep(1_000)
      return world.stop(0)
    })
  t.equal(await exitCode(), 137)
  t.equal(await exitCode(40_000), 0)
  t.equal(await exitCode(undefined, 40_000), 0)
  t.equal(await exitCode(40_000, 0), 137)
})

/** Returns the second in which a function restarts, if its leave starts at 5 s and takes 35 s. */
async function restartOf(kind, graceMs?) {
  const starts = []
  async function program(node) {
    starts.push(Date.now())
    const cluster = await node.join({ leaveMs: 60_000 })
    const ring = cluster.ring('jobs', { slots: 1, drainMs: 50_000 })
    ring.finalize(() => new Promise((resolve) => setTimeout(resolve, 35_000)))
  }
  const faults = [{ kind, atMs: 5_000, nodes: [0] }]
  await simulate({ nodes: 1, program, faults, graceMs }, (world) => world.healed())
  return Math.floor((starts[1] - starts[0]) / 1_000)
}

t.test('a deploy and a withdrawal give a function graceMs to leave', async (t) => {
  t.equal(await restartOf('deploy'), 36)
  t.equal(await restartOf('deploy', 50_000), 41)
  t.equal(await restartOf('withdraw'), 10)
  t.equal(await restartOf('withdraw', 20_000), 30)
  t.equal(await restartOf('withdraw', 50_000), 45)
})

t.test('without outages, the mix ends no process while a deploy can still last', async (t) => {
  const swarm = { mix: 'service', without: ['outage'] }
  const options = { nodes: 3, program() {}, swarm, durationMs: 600_000, graceMs: 70_000 }
  const gapsMs = Array.from({ length: 20 }, (_, seed) => {
    const exits = simulationFaults(options, seed).filter(({ kind }) =>
      /deploy|kill|crash/.test(kind),
    )
    return exits
      .slice(1)
      .flatMap(({ atMs }, i) => (exits[i].kind === 'deploy' ? atMs - exits[i].atMs : []))
  }).flat()
  t.ok(gapsMs.length > 0)
  t.ok(Math.min(...gapsMs) > 3 * 70_000)
})

t.test('simulate rejects an invalid graceMs', async (t) => {
  for (const graceMs of [-1, Infinity, NaN, '50s']) {
    await t.rejects(
      simulate({ nodes: 1, graceMs }, () => {}),
      { code: 'USAGE', message: /^graceMs: expected/ },
    )
  }
})
