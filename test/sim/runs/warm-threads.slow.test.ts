import { once } from 'node:events'
import { cpSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import t from 'tap'
import { reportLines } from '../../../sim/command/sweep-report.js'
import { builtCommand, call } from '../../support/sim-terminal.js'
import { entryOf } from '../exec/programs.js'

// A thread loads the build much faster than the source, which only the coverage check needs.
const usesBuild = process.env.COVERAGE_FOLDER === undefined
const terminal = usesBuild ? { command: builtCommand } : {}
const GYRE_FILE = pathToFileURL(usesBuild ? 'dist/chunks/sim.js' : 'sim/index.ts')
const sim = async (...args) => JSON.parse((await call([...args, '--json'], terminal)).out[0])

/**
 * Sweeps a simulation. `threads` returns the runs since its last call, such as `1a 2a 2b`, in which
 * each number is a seed and each letter is a thread.
 */
async function sweep(t, seeds, { head = '', main = '', options = '', files = {} }) {
  const file = entryOf(t, {
    'a.sim.mjs': `import assert from 'node:assert/strict'
      import fs from 'node:fs'
      import { threadId } from 'node:worker_threads'
      ${head}
      async function main(world) {
        fs.appendFileSync(new URL('runs', import.meta.url), world.seed + ' ' + threadId + ',')
        ${main}
      }
      export default { options: { nodes: 1, ${options} }, main }`,
    ...files,
  })
  const { runs } = await sim('sweep', file, `--seeds=${seeds}`, '--jobs=1')
  let read = 0
  function threads() {
    const text = readFileSync(join(file, '../runs'), 'utf8').slice(read)
    const ids = [...new Set(text.match(/ \d+,/g))]
    read += text.length
    return text.replaceAll(/ \d+,/g, (id) => `${'abcdefghijkl'[ids.indexOf(id)]} `).trim()
  }
  return { file, runs, threads, failed: runs.filter((run) => run.first).map((run) => run.seed) }
}

t.test('seeds share a thread, but neither modules nor the environment', async (t) => {
  const { file, runs, threads, failed } = await sweep(t, '1..3', {
    head: `import helper from './helper.mjs'
      import common from './common.cjs'
      import packaged from 'counter'
      const counters = [[], helper, packaged, common.json, (await common.lazy).default]`,
    options: "program: (node) => node.exec(import.meta.resolve('./service.mjs'))",
    main: `for (const counter of counters) assert.equal(counter.push(0), 1)
      assert.ok(process.env.PATH && !process.env.EARLIER)
      process.env.EARLIER = 'yes'
      performance.mark('seed')
      assert.equal(performance.getEntriesByName('seed').length, 1)
      assert.equal(import.meta.resolve('${GYRE_FILE}'), '${GYRE_FILE}', 'gyre is loaded once')
      delete process.env.PATH
      await world.sleep(2_000)
      assert.equal(await (await fetch('http://node-0/')).text(), '1')`,
    files: {
      'helper.mjs': 'export default []',
      'lazy.mjs': 'export default []',
      'data.json': '[]',
      'common.cjs': "module.exports = { json: require('./data.json'), lazy: import('./lazy.mjs') }",
      'node_modules/counter/index.js': 'module.exports = []',
      'service.mjs': `
        import { createServer } from 'node:http'
        import { joinCluster } from 'gyre'
        import 'gyre/http'
        import { subscribe } from 'node:diagnostics_channel'
        subscribe('requests', () => {})
        import { Entity, entities, memoryStore } from 'gyre/entities'
        entities(await joinCluster(), 'carts', class extends Entity {}, { store: memoryStore(), ring: { slots: 1 } })
        globalThis.starts = (globalThis.starts ?? 0) + 1
        createServer((request, response) => response.end(String(starts))).listen(80)`,
    },
  })
  t.same([threads(), failed], ['1a 2a 3a', []])
  t.same((await sim('sweep', file, '--seeds=3..3')).runs, [runs[2]], 'a fresh thread agrees')
})

t.test('a thread is replaced if a seed changes a global', async (t) => {
  const { threads, failed } = await sweep(t, '1..2', { main: 'globalThis.earlier = true' })
  t.same([threads(), failed], ['1a 2b', []])
})

t.test('a failure is confirmed in a fresh thread, where frequent failures start', async (t) => {
  const main = 'assert.ok(world.seed !== 2)'
  const { threads, failed } = await sweep(t, '1..4', { main })
  t.same([threads(), failed], ['1a 2a 2b 3c 4a', [2]])
})

/** The cleaner does not look inside this object. */
const COUNT_RUNS = 'const runs = (process.release.runs = (process.release.runs ?? 0) + 1)'

t.test('undetected state of an earlier seed does not fail a sweep', async (t) => {
  const { threads, failed } = await sweep(t, '1..3', {
    head: `if (threadId > 0) { ${COUNT_RUNS}; assert.equal(runs, 1) }`,
  })
  t.same([threads(), failed], ['1a 2b 3c', []])
})

t.test('a failure that only the used thread repeats does not fail a sweep', async (t) => {
  const { threads, failed } = await sweep(t, '1..2', {
    main: `${COUNT_RUNS}; assert.equal(runs, 1)`,
  })
  t.same([threads(), failed], ['1a 2a 2b 2a', []])
})

t.test('a failure is reported although its files make the repetition pass', async (t) => {
  const main = `const isFirstStart = fs.mkdirSync(import.meta.dirname + '/' + world.seed, { recursive: true })
    assert.ok(!isFirstStart || world.seed !== 2)`
  t.same((await sweep(t, '1..2', { main })).failed, [2])
})

t.test('the original failure is reported although its files cause another one', async (t) => {
  const main = `const isFirstStart = fs.mkdirSync(import.meta.dirname + '/' + world.seed, { recursive: true })
    assert.ok(isFirstStart, 'leftover files')
    assert.ok(world.seed !== 2, 'lost write')`
  const { runs } = await sweep(t, '1..2', { main })
  const lines = reportLines(
    { runs, cpuSeconds: 1 },
    { unmet: [], missedFaults: [], spent: [], wanted: 2 },
  )
  t.match(lines.join('\n'), /seed 2, .*lost write\n[^]*failed differently, .*leftover files/)
})

const KILL = {
  options: "faults: [{ kind: 'kill', atMs: 10, nodes: [0] }]",
  main: `let isAlive = false
    void world.node(0).run(() => setTimeout(() => (isAlive = true), 50))
    await world.sleep(100)`,
}

t.test('shrinking uses one thread, and confirms its result in another', async (t) => {
  const { runs, threads } = await sweep(t, '1..1', {
    options: `${KILL.options}.concat({ kind: 'step', atMs: 5, nodes: [0] })`,
    main: `${KILL.main}; assert.ok(isAlive, 'dead')`,
  })
  threads()
  const { failed, plan } = await sim('shrink', runs[0].token)
  t.same([failed, plan.faults.length], [true, 1])
  t.match(threads(), /^(1a ){3,}1b 1c$/, 'the last run is that of the command itself')
})

t.test('undetected state of an earlier candidate does not mislead shrinking', async (t) => {
  t.teardown(() => delete process.release.runs)
  const main = `${KILL.main}; ${COUNT_RUNS}; assert.ok(isAlive && runs === 1, 'dead')`
  const { runs } = await sweep(t, '1..1', { ...KILL, main })
  const { failed, plan } = await sim('shrink', runs[0].token)
  t.same([failed, plan.faults.length], [true, 1])
})

t.test('shrinking keeps the timing and the failed assertion, so a repair passes', async (t) => {
  const { runs } = await sweep(t, '1..1', {
    options: `faults: ['step', 'kill', 'drift'].map((kind) => ({ kind, atMs: 20_000, nodes: [0] })),
      program(node) { node.disk.set('isReady', node.disk.size === 0 || !!process.env.REPAIRED) }`,
    main: `const node = world.node(0)
      const startMs = node.now()
      await world.healed()
      assert.equal(node.now() - startMs > 100_000, true)
      assert.equal(node.up && node.disk.get('isReady'), true)`,
  })
  const { out } = await call(['shrink', runs[0].token], terminal)
  const text = out.join('\n')
  t.match(text, /3 → 2 faults[^]*"step","atMs":20000[^]*"kill","atMs":20000[^]*FAILED test/)
  process.env.REPAIRED = 'yes'
  t.teardown(() => delete process.env.REPAIRED)
  t.equal((await sim('replay', /replay (\S+)/.exec(text)[1])).verdict, 'pass')
})

t.test('fetch outside a simulation is unchanged in a sweep', async (t) => {
  const server = createServer((_, response) => response.end()).listen(0, '127.0.0.1')
  t.teardown(() => server.close())
  await once(server, 'listening')
  const real = await sweep(t, '1..1', {
    head: `const options = { method: 'POST', body: 'a', headers: { 'content-length': '1' } }
      await fetch('http://127.0.0.1:${server.address().port}', options)`,
  })
  t.same(real.failed, [])
})

t.test("undici's timeouts are virtual in a sweep", async (t) => {
  const { runs, threads, failed } = await sweep(t, '1..2', {
    head: `import { createServer } from 'node:http'
      import { request } from '${pathToFileURL('node_modules/undici/index.js')}'`,
    main: `createServer(() => {}).listen(80, 'api.test')
      const response = request('http://api.test', { headersTimeout: 3_000 })
      await assert.rejects(response, { code: 'UND_ERR_HEADERS_TIMEOUT' })`,
  })
  t.same([threads(), failed], ['1a 2a', []])
  for (const { virtualMs } of runs) t.ok(virtualMs >= 3_000 && virtualMs < 3_100)
})

t.test('undici uses the global pool that the program has installed', async (t) => {
  const { runs, failed } = await sweep(t, '1..1', {
    head: `import { createServer } from 'node:http'
      import { Agent, request, setGlobalDispatcher } from '${pathToFileURL('node_modules/undici/index.js')}'
      setGlobalDispatcher(new Agent({ headersTimeout: 2_000 }))`,
    main: `createServer(() => {}).listen(80, 'api.test')
      await assert.rejects(request('http://api.test'), { code: 'UND_ERR_HEADERS_TIMEOUT' })`,
  })
  t.same(failed, [])
  t.ok(runs[0].virtualMs < 2_100)
})

t.test(
  "the global pool has the methods that a program's own undici expects",

  async (t) => {
    const copy = join(t.testdir(), 'undici')
    cpSync('node_modules/undici', copy, { recursive: true, dereference: true })
    const { failed } = await sweep(t, '1..1', {
      head: `import { createServer } from 'node:http'
      import { getGlobalDispatcher } from '${pathToFileURL(join(copy, 'index.js'))}'`,
      main: `createServer((_, response) => response.end()).listen(80, 'api.test')
      await getGlobalDispatcher().request({ origin: 'http://api.test', path: '/', method: 'GET' })`,
    })
    t.same(failed, [])
  },
)
