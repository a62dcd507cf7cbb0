import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import t, { type Test } from 'tap'
import '../support/children.js'
import { project } from '../package/consumers/project.js'
import { BLOCKS } from './blocks.js'
import { joinCluster, type Member } from '../../lib/index.js'
import { silentSeed } from '../support/silent-seed.js'
import { until } from '../support/until.js'

// A process can receive several signals during one shutdown. For example, a host that shuts down
// sends SIGTERM twice, a closing terminal sends SIGHUP, and pnpm forwards Ctrl-C to a process that
// has already received it. These signals must not kill a member before it has left. Otherwise, the
// member's slots would lose their state and have no owner until the member was declared faulty.

const SIGNALS: readonly (readonly NodeJS.Signals[])[] = [
  ['SIGTERM', 'SIGTERM'],
  ['SIGINT', 'SIGINT'],
  ['SIGHUP'],
]

/**
 * The programs under test. Each function returns the command-line arguments that make the program
 * join through `seed`.
 */
const PROGRAMS: Record<string, (seed: string, t: Test) => readonly string[]> = {
  'gyre agent': (seed) => ['dist/lib/cli/main.js', 'agent', '--seed', seed, '--ring', 'jobs:64'],
  'an example': (seed) => ['examples/carts/server.js', '--seed', seed],
  'examples/worker.js': (seed) => ['examples/worker.js', '--seed', seed],
}

for (const block of BLOCKS.filter(({ savedAs, code }) => savedAs && code.includes('SIGINT'))) {
  // The files of the PM2 page work only together. test/deploy/node-cluster.release.real.test.ts runs and stops them.
  if (block.where.includes('/pm2.md')) continue
  // This program needs its secrets, so test/docs/deployment.real.test.ts sends its signals.
  if (block.where.includes('/deployment.md')) continue
  // These files work only together, so test/docs/tutorial.real.test.ts runs and stops them.
  if (block.where.includes('/tutorial-jobs.md')) continue
  // The swarm's program needs a private DHT, so test/examples/swarm.release.real.test.ts sends its signals.
  if (block.where.includes('/swarm.md')) continue
  PROGRAMS[`${block.where}, ${block.savedAs}`] = (seed, t) => {
    const code = block.code
      .replace(/seeds: (\[.*\]|flags.seed)/, `seeds: ['${seed}']`)
      .replace(/listen\(\d[^,]*/, 'listen(0')
      .replace("'data.db'", "'memory'")
      .replace(/bind: .*(?=,)/, "bind: '127.0.0.1:0'")
    const [document] = block.where.split(':')
    const imported = BLOCKS.filter(({ where, savedAs }) => {
      return where.startsWith(document) && code.includes(`'./${savedAs}'`)
    })
    const folder = project(t, {
      ...Object.fromEntries(imported.map((other) => [other.savedAs, other.code])),
      'package.json': '{"type":"module"}',
      'program.mjs': code,
    })
    return [`${folder}/program.mjs`]
  }
}

t.test('the programs that handle signals are found in the documentation', async (t) => {
  t.match(Object.keys(PROGRAMS).join(), /README\.md.*jobs\.mjs.*tutorial\.md.*server\.mjs/)
})

t.jobs = 5
for (const [name, argsFor] of Object.entries(PROGRAMS)) {
  t.test(
    `${name} leaves gracefully on repeated signals and on SIGHUP`,
    { buffered: true },
    async (t) => {
      const cluster = await joinCluster({ id: 'observer' })
      t.teardown(() => cluster.close())
      const args = argsFor(cluster.self.endpoint, t)
      for (const signals of SIGNALS) {
        const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] })
        t.teardown(() => child.kill('SIGKILL'))
        child.stdout.resume()
        const states: string[] = []
        // On a busy machine, the observer also reports that it has become degraded itself.
        const note = ({ state, isSelf }: Member): void => void (isSelf || states.push(state))
        cluster.on('member', note)
        await until(() => states.includes('alive'))
        // Give the process time to install its signal handlers and acquire slots.
        await sleep(2_000)
        const ended = once(child, 'exit')
        for (const signal of signals) {
          child.kill(signal)
          await sleep(5)
        }
        t.same(await ended, [0, null], signals.join(' and '))
        await until(() => states.at(-1) !== 'alive')
        t.equal(states.at(-1), 'left')
        cluster.off('member', note)
      }
    },
  )
}

const tutorial = Object.keys(PROGRAMS).find((name) => name.includes('tutorial.md'))!

/** Each program is given a seed that never responds, so the signal arrives during its join. */
for (const name of ['gyre agent', 'an example', 'examples/worker.js', tutorial]) {
  t.test(`${name} exits on a signal during its start`, { buffered: true }, async (t) => {
    const seed = await silentSeed(t)
    const child = spawn(process.execPath, PROGRAMS[name](seed.endpoint, t))
    t.teardown(() => child.kill('SIGKILL'))
    const [ended, output] = [once(child, 'exit'), text(child.stdout)]
    await seed.contacted
    child.kill('SIGTERM')
    // Without a handler, the signal would have killed the process, and process 1 would have lost it.
    t.same(await ended, [0, null])
    t.equal(await output, '', 'the start is not completed')
  })
}

t.test('an example that has joined, but is not ready, leaves on a signal', async (t) => {
  const cluster = await joinCluster({ id: 'observer' })
  t.teardown(() => cluster.close())
  const program = `import { join } from './examples/member.js'
    const cluster = await join({ id: 'slow', seed: ['${cluster.self.endpoint}'] })
    console.log('joined')
    await cluster.ring('jobs', { mode: 'majority', voters: ['a', 'b', 'c'] }).settled()`
  const child = spawn(process.execPath, ['--input-type=module', '--eval', program])
  t.teardown(() => child.kill('SIGKILL'))
  await once(child.stdout, 'data')
  child.kill('SIGTERM')
  t.same(await once(child, 'exit'), [0, null])
  t.equal(cluster.member('slow')?.state, 'left')
})
