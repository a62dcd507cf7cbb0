import assert from 'node:assert/strict'
import { join } from 'node:path'
import t from 'tap'
import { eventually, linesOf, NODES } from '../../sim/services/service-run.js'
import { rounds } from '../../support/rounds.js'
import { printed } from '../blocks.js'
import { filesOf } from '../tutorial-files.js'
import { assertOnce, DATABASE_URL, type Recipe, sweepRecipe } from './recipe-run.js'

const JOBS = 'docs/tutorial-jobs.md'
const SHOP = 'docs/tutorial.md'
/** A cart holds ten items, and the verdict needs room because it can read only by adding. */
const ITEMS_PER_CART = 7

/** Resolves with the body, or with undefined if the outcome is unknown. */
function post(url: string): Promise<string | undefined> {
  return fetch(url, { method: 'POST', signal: AbortSignal.timeout(3_000) })
    .then(async (response) => {
      const text = await response.text()
      return response.ok ? text : undefined
    })
    .catch(() => undefined)
}

const README = printed('README.md', 'class Cart').replace("'shop.db'", 'process.argv[2]')
const readme = (code: string, fileOf: (seed: number) => string): Recipe => ({
  files: { 'main.js': code },
  command: (_node, seed) => ['main.js', fileOf(seed)],
  intervalMs: 1_000,
  options: { durationMs: 40_000 },
  clients(world) {
    const mails = () => linesOf(world, 'items in the cart:')
    return {
      act: async () => mails().at(-1)?.atMs > world.now - 1_500,
      async verify() {
        const recoveredMs = world.now
        await eventually(world, () =>
          assert.ok(mails().at(-1).atMs > recoveredMs, 'no mail is sent'),
        )
        // A job can repeat after a crash, so only its first line counts.
        const counts = [...new Set(mails().map(({ text }) => Number(text)))]
        assert.ok(
          counts.every((count, index) => count === index + 1),
          `a number is missing in ${counts}`,
        )
      },
    }
  },
})

const billingFiles = filesOf(JOBS)
const billing: Recipe = {
  files: {
    ...billingFiles,
    'worker.mjs': `const send = sendInvoice
      sendInvoice = (job) => (console.log('invoice', job.body.amount), send(job))
      ${billingFiles['worker.mjs']}`,
  },
  command: ({ index }) => (index === 0 ? ['producer.mjs'] : ['worker.mjs', `${index}`]),
  options: { nodes: 4 },
  clients(world) {
    const billed = []
    return {
      async act(n) {
        const receipt = await post(`http://node-0:8201/${n % 8}/${n + 1}`)
        return receipt !== undefined && billed.push(`${n + 1}`) > 0
      },
      async verify() {
        const recoveredMs = world.now
        await eventually(world, () => {
          assert.ok(linesOf(world, 'sending').at(-1)?.atMs > recoveredMs, 'no worker leads')
        })
        assertOnce(
          linesOf(world, 'invoice').map(({ text }) => text),
          billed,
          'the list of invoices',
        )
        let leader
        for (const { node, text } of world.output.lines) {
          if (text === 'leader: yes') leader = node
          if (text === 'sending reminders') assert.equal(node, leader, 'a former leader has acted')
        }
      },
    }
  },
}

/** Prints each cart whose loss the memory store reports. */
const PRINT_LOSSES = `cluster.on('fault', ({ code, slots }) => {
  for (let cart = 0; code === 'STATE_LOST' && cart < 20; cart++)
    if (slots.includes(carts.ring.slotOf(String(cart)))) console.log('lost', cart)
})`

/**
 * Returns the carts whose loss the manual allows. The store must have reported the loss, and one member
 * must have restarted just after another was declared faulty, which is before the backups are restored.
 */
function excusedCarts(world): number[] {
  const eventsOf = (what: string) =>
    world.output.lines
      .filter(({ text }) => text.endsWith(what))
      .map(({ text, atMs }) => ({ id: text.split(' ')[0], atMs }))
  const hasSecondFault = eventsOf('is now faulty').some((first) =>
    eventsOf('has started').some(
      ({ id, atMs }) => id !== first.id && atMs >= first.atMs && atMs < first.atMs + 100,
    ),
  )
  return hasSecondFault ? linesOf(world, 'lost').map(({ text }) => Number(text)) : []
}

const shop = (storeOf: (seed: number) => string): Recipe => ({
  // The admin server, which the tutorial appends later, is needed only to change the store.
  files: { ...filesOf(SHOP), 'server.mjs': printed(SHOP, 'parseArgs') + PRINT_LOSSES },
  command: ({ index }, seed) => [
    'server.mjs',
    `--number=${index + 1}`,
    '--seed=127.0.0.1:7101',
    `--store=${storeOf(seed)}`,
  ],
  intervalMs: 1_000,
  options: { durationMs: 40_000 },
  clients(world) {
    const carts = []
    const add = (node, cart, item) => post(`http://node-${node}:${8101 + node}/${cart}/${item}`)
    return {
      async act(n) {
        const cart = Math.floor(n / ITEMS_PER_CART)
        const confirmed = (carts[cart] ??= [])
        return (await add(n % NODES, cart, n)) !== undefined && confirmed.push(`${n}`) > 0
      },
      async verify() {
        for (const [cart, confirmed] of carts.entries()) {
          const { items } = await eventually(world, async () =>
            JSON.parse(await add(0, cart, `at-${world.now}`)),
          )
          assertOnce(items, excusedCarts(world).includes(cart) ? [] : confirmed, `cart ${cart}`)
        }
      },
    }
  },
})

const seeds = rounds(30, 1)
const IN_MEMORY = { without: ['outage'] }
const folder = t.testdir()
const onSqlite = shop((seed) => join(folder, `${seed}.db`))
const onPostgres = { ...shop(() => DATABASE_URL), needsPostgres: true }
const readmeFile = (seed: number) => join(folder, `readme-${seed}.db`)
sweepRecipe(t, 'the shop of the README skips no number', readme(README, readmeFile), seeds)
sweepRecipe(t, 'no invoice repeats, and only the latest leader sends reminders', billing, seeds)
sweepRecipe(t, 'the shop stores each item once in SQLite', onSqlite, seeds)
sweepRecipe(t, 'the shop stores each item once in PostgreSQL', onPostgres, seeds)
sweepRecipe(
  t,
  'the shop stores each item once in memory',
  { ...shop(() => 'memory'), isInMemory: true },
  seeds,
  IN_MEMORY,
)
