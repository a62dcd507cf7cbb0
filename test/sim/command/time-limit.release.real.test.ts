import { spawnSync } from 'node:child_process'
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import t from 'tap'
import { call } from '../../support/sim-terminal.js'

const module = (name: string): string => `test/sim/runs/modules/${name}.sim.js`

t.test('a run that hangs is terminated and reported', async (t) => {
  const one = await call(['run', module('endless'), '--seed', '2', '--wall', '1s'])
  t.match(one, { code: 3, err: [/timed out after 1 s \(--wall\): run .*endless.sim.js --seed 2/] })
  const fine = await call(['run', 'crash', '--wall=60s'])
  t.match(fine, { code: 0 })
  t.match(fine.out.at(-1), /pass/)
  t.match(await call(['replay', 'x', '--wall', '9s']), {
    code: 64,
    err: [/expected a replay token/],
  })
  const swept = await call(['sweep', module('endless'), '--seeds', '1..3', '--wall', '2s'])
  t.equal(swept.code, 3)
  t.match(
    swept.out.join('\n'),
    /1 failed[^]*FAILED wall in 1 run: each run finishes within its time limit[^]*seed 2, at .* timed out after 2 s/,
  )
  const ended = call(['run', module('endless'), '--seed', '2', '--wall', '1m'], {
    signal: AbortSignal.timeout(500),
  })
  t.equal((await ended).code, 130)
})

t.test('a simulation that only a main thread can load runs in processes', async (t) => {
  const cwd = t.testdir({
    'loader.mjs': `import { register } from 'node:module'
      import { isMainThread } from 'node:worker_threads'
      if (isMainThread) register('./hooks.mjs', import.meta.url)`,
    'hooks.mjs': `export const resolve = (name, context, next) =>
      next(name === 'service' ? './service.mjs' : name, context)`,
    'service.mjs': 'export const failingSeed = 2',
    'own.sim.mjs': `import { simulation } from '${pathToFileURL(resolve('dist/sim/index.js'))}'
      import { failingSeed } from 'service'
      export default simulation({ nodes: 1 }, async ({ seed }) => {
        if (seed === failingSeed) throw new Error('as planned')
      })`,
  })
  const gyre = (flags: string[], ...args: string[]) => {
    const command = [...flags, resolve('dist/lib/cli/main.js'), 'sim', ...args, 'own.sim.mjs']
    return spawnSync(process.execPath, command, { cwd, encoding: 'utf8' })
  }
  const loader = ['--import=./loader.mjs']
  t.match(gyre(loader, 'sweep', '--seeds=1..2', '--jobs=1'), {
    stdout: /1 failed[^]*seed 2, .*as planned/,
    stderr: /^$/,
  })
  t.match(gyre(loader, 'run', '--wall=1m'), { status: 0, stdout: /pass/ })
  t.match(gyre([], 'run', '--wall=1m'), { status: 64, stderr: /cannot load own.sim.mjs/ })
})
