import { readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import t from 'tap'
import { Entity, entities, memoryStore } from '../../../lib/entities/index.js'
import { simulate } from '../../../sim/index.js'
import { logExcerpt } from '../../../sim/simulate/run-log.js'
import { builtCommand, call } from '../../support/sim-terminal.js'

const dir = t.testdir({
  'billing.ts': `interface Account { total: number }
const charge = (account?: Account) => account!.total
const { HOSTNAME } = process.env
console.log('<script>alert(1)</script>\\u001b[2J')
setInterval(() => HOSTNAME === 'node-0' && console.log('noise'), 2)
if (HOSTNAME === 'node-1') setTimeout(() => process.exit(3), 2_500)
if (HOSTNAME === 'node-2') setTimeout(console.log, 1_500, 'charging')
if (HOSTNAME === 'node-2') setTimeout(charge, 3_000)`,
  'billing.sim.mjs': `const program = (node) => node.exec(new URL('billing.ts', import.meta.url))
const faults = [{ kind: 'store', atMs: 1_000, forMs: 1_000, nodes: [2] }]
async function main(world) {
  await world.sleep(2_200)
  world.partition([[0], [1, 2]])
  await world.sleep(10_000)
}
export default { options: { nodes: 3, program, faults }, main }`,
  'cause.sim.mjs': `const cause = new Error('inner')
export default { options: { nodes: 1 }, async main() { throw new Error('outer', { cause }) } }`,
  'leaky.cjs': `const fs = require('node:fs')
fs.appendFileSync(__dirname + '/runs', 'x')
console.log(fs.readFileSync(__dirname + '/runs', 'utf8'))`,
  'leaky.sim.mjs': `const program = (node) => node.exec(new URL('leaky.cjs', import.meta.url))
export default { options: { nodes: 1, program }, main: (world) => world.sleep(100) }`,
})
const billing = resolve(dir, 'billing.sim.mjs')
const LOG = new RegExp(
  [
    '1.000 s +fault +the store .* for node 2',
    '1.500 s +node 2 +charging',
    '2.000 s +fault +ended: the store',
    '2.200 s +fault +a partition separates node 0 from nodes 1–2',
    '2.500 s +process +node 1 exits with code 3',
  ].join('[^]*?'),
)

t.test(
  'the output and the report show the stack, the node, the faults and the output',
  async (t) => {
    const { code, out } = await call(['run', billing, '--report', join(dir, 'run.html')])
    const html = readFileSync(join(dir, 'run.html'), 'utf8')
    t.equal(code, 1)
    for (const text of [out.join('\n'), html.replaceAll(/<\/?td>/g, ' ')]) {
      t.match(text, /at 3 s, node 2: Cannot read .*\n +at .*billing\.ts:2:/)
      t.match(text, LOG)
      t.match(text, /lines omitted: \d+/)
      t.ok(text.includes(String.raw`\u001b[2J`) && !text.includes('\u001b'))
    }
    t.ok(out.length < 80)
    t.ok(html.includes('&lt;script&gt;alert') && !html.includes('<script>alert'))
  },
)

t.test('the error of simulate() has the same details', async (t) => {
  const { options, main } = (await import(billing)).default
  const { message, stack } = await simulate(options, main).catch((error) => error)
  t.match(message, /^Cannot read [^]*\nthrown on node-2 at 3000 ms, seed 1$/)
  t.match(message, LOG)
  t.match(stack, /^ {4}at .*billing\.ts:2:/m)
})

t.test('an error of a function keeps its message, and its stack names the node', async (t) => {
  const program = async ({ index }) => {
    if (index === 1) throw new Error('broken')
  }
  const error = await simulate({ nodes: 2, program }, (world) => world.sleep(10)).catch(
    (one) => one,
  )
  t.equal(error.message, 'broken')
  t.match(error.stack, 'thrown on node-1')
})

t.test('a result contains the causes of an error', async (t) => {
  const { out } = await call(['run', join(dir, 'cause.sim.mjs'), '--json'])
  const [{ what, stack }] = JSON.parse(out[0]).violations
  t.equal(what, 'outer')
  t.match(stack, /cause\.sim\.mjs:2:[^]*caused by: inner\nat .*cause\.sim\.mjs:1:/)
})

t.test('the excerpt of a large cluster is bounded, and includes the failed node', async (t) => {
  const text = 'x'.repeat(4_000)
  const entries = Array.from({ length: 5_000 }, (_, atMs) => ({
    kind: 'output',
    atMs,
    node: atMs >> 5,
    text,
  }))
  const excerpt = logExcerpt({ entries, dropped: 0 }, 0).join('\n')
  t.ok(excerpt.length < 25_000)
  t.match(excerpt, ' node 0 ')
})

t.test(
  'the trace does not depend on where an entity has thrown, and callers get the stack',
  async (t) => {
    const hashes = new Set()
    for (const folder of ['/ci', '/home/ann/projects/shop']) {
      const frame = (key) => `at add (${folder}/${key}.js:1:1)`
      class Cart extends Entity {
        state = {}
        add() {
          const stack = `Error: sold out\n    ${frame(this.key)}`
          throw Object.assign(new Error('sold out'), { stack, cause: { message: 'empty', stack } })
        }
        remind() {
          this.setAlarm(Date.now())
        }
        alarm() {
          this.add()
        }
      }
      await simulate({ nodes: 2 }, async (world) => {
        const [carts] = (await world.joinAll()).map((cluster) => {
          return entities(
            cluster.on('fault', () => {}),
            'carts',
            Cart,
            { store: memoryStore() },
          )
        })
        await world.sleep(3_000)
        const check = async (key) => {
          const error = await carts
            .get(key)
            .add()
            .catch((one) => one)
          await carts.get(key).remind()
          await world.sleep(200)
          const [logged] = (await carts.inspect(key)).lastErrors
          t.ok([error, error.cause, logged].every(({ stack }) => stack.includes(frame(key))))
        }
        await Promise.all([...'abcdef'].map(check))
        hashes.add(world.trace.hash)
      })
    }
    t.equal(hashes.size, 1)
  },
)

t.test(
  '--twins reports a simulation that does not repeat, even if only its output differs',
  async (t) => {
    // A thread loads the build much faster than the source, which only the coverage needs.
    const build = { command: builtCommand }
    const steady = await call(['run', billing, '--twins'], build)
    t.equal(steady.code, 1)
    const args = ['run', join(dir, 'leaky.sim.mjs'), '--twins']
    const leaky = await call(args, process.env.COVERAGE_FOLDER ? {} : build)
    t.equal(leaky.code, 4)
    t.match(leaky.out.join('\n'), /FAILED repeat.*\n.*differ in their output;/)
  },
)
