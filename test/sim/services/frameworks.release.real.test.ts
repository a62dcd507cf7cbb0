import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { simulate } from 'gyre/sim'
import t from 'tap'
import { run, TSC } from '../../package/consumers/project.js'
import { request } from './service-run.js'

t.setTimeout(900_000)
const cwd = t.testdir()
cpSync('test/sim/services/frameworks', cwd, { recursive: true })
const decorators = ['--experimentalDecorators', '--emitDecoratorMetadata']
await run(
  TSC,
  [
    '--ignoreConfig',
    '--noCheck',
    '--target',
    'es2022',
    '--module',
    'nodenext',
    ...decorators,
    'nest.ts',
  ],
  { cwd },
)

function play(framework: string, seed: number) {
  const program = (node) => node.exec(join(cwd, `${framework}.js`))
  const faults = [{ kind: seed % 2 ? 'kill' : 'leave', atMs: 6_000, nodes: [seed % 3] }]
  const swarm = { faults: 2, untilMs: 10_000, forMs: 6_000 }
  return simulate({ nodes: 3, seed, program, faults, swarm }, async (world) => {
    const responses = []
    const post = { method: 'POST', headers: { 'content-type': 'application/json' } }
    for (let n = 0; n < 40; n++) {
      await world.sleep(500)
      const body = JSON.stringify({ key: `${n % 4}` })
      void request(world, n % 3, '/counts', { ...post, body }).then((one) => responses.push(one))
    }
    return { responses: [...responses], trace: world.trace.hash }
  })
}

for (const framework of ['fastify', 'express', 'hono', 'nest']) {
  t.test(`a service on ${framework} repeats its responses and its trace`, async (t) => {
    t.setTimeout(600_000)
    for (let seed = 1; seed <= 10; seed++) {
      const first = await play(framework, seed)
      t.ok(first.responses.filter(({ ok }) => ok).length >= 8, `seed ${seed} serves requests`)
      t.strictSame(await play(framework, seed), first, `seed ${seed} repeats`)
    }
  })
}
