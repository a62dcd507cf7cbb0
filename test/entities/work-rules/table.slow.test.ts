import { AsyncLocalStorage } from 'node:async_hooks'
import t from 'tap'
import { entities, memoryStore, queue } from '../../../lib/entities/index.js'
import { limit } from '../../../sim/network/rules.js'
import { never, sleep } from '../members.js'
import { range } from '../queues/queues.js'
import { KINDS } from './kinds.js'
import { Cell, runTrial } from './trial.js'

// Every rule is tested on every kind of work.

/** Makes the copying of the sessions take longer than the restart of any work. */
const SLOW_LINKS = { bytesPerSecond: 200_000, queueBytes: Infinity }

interface Rule {
  /** The kinds of work for which the rule cannot hold, with the reasons. */
  readonly gaps?: Readonly<Record<string, string>>
  holds(kind: string): Promise<boolean>
}

/** The last step of the work calls entities on all members, which have no other work. */
function finishesInStop(kind: string, nodes: number): Promise<boolean> {
  let saves = 0
  async function work({ cells }) {
    await sleep(3_000)
    await Promise.all(range(20).map((at) => cells.get(`c${at}`).act()))
  }
  return runTrial(kind, { nodes, work, act: () => void saves++ }, async (trial) => {
    await trial.begin()
    await Promise.all(trial.hosts.map(({ cluster, run }) => run(() => cluster.leave())))
    return saves === 20
  })
}

/** The rows of the table. */
const RULES: Readonly<Record<string, Rule>> = {
  'work that ends two processes loses no data of the memory store': {
    gaps: { worker: 'gyre cannot tell that a restarted worker repeats earlier work' },
    holds(kind) {
      const crashed: number[] = []
      function work({ trial, index }) {
        if (crashed.length === 2) return undefined
        crashed.push(index)
        trial.world.kill(index)
        return never()
      }
      function open(host) {
        const options = { store: memoryStore(), ring: { slots: 32 } }
        host.sessions = entities(host.cluster, 'sessions', Cell, options)
      }
      const onAll = (host, call) =>
        host.run(() => Promise.all(range(100).map((at) => call(host.sessions.get(`s${at}`)))))
      return runTrial(kind, { nodes: 5, work, open }, async (trial) => {
        const { world, hosts } = trial
        await onAll(hosts[0], (session) => session.set('x'.repeat(10_000)))
        world.rule(limit(SLOW_LINKS))
        await trial.begin()
        await world.until(() => crashed.length === 2, 15_000)
        await world.sleep(1_000)
        const survivor = hosts.find(({ index }) => !crashed.includes(index))
        return (await onAll(survivor, (session) => session.size())).every(Boolean)
      })
    },
  },

  'an error on which the work has acted is kept': {
    gaps: {
      worker: 'gyre cannot tell that a restarted worker repeats earlier work',
      'stored object': 'an object has no attempts, so it calls entities as a client does',
    },
    // The work falls back to a card, and then fails for 70 s. The wallet is topped up meanwhile.
    holds(kind) {
      const payments: string[] = []
      let ageMs = () => 0
      function act(name: string) {
        if (name === 'wallet' && ageMs() < 10_000) throw new Error('no funds')
        payments.push(name)
      }
      async function work({ cells }) {
        const pay = (name: string) => cells.get(name, { callId: 'bill' }).act(name)
        await pay('wallet').catch(() => pay('card'))
        if (ageMs() < 70_000) throw new Error('the mail server is down')
      }
      return runTrial(kind, { work, act }, async (trial) => {
        const { world } = trial
        await trial.begin()
        const startedAt = world.now
        ageMs = () => world.now - startedAt
        while (!trial.isDone && ageMs() < 160_000) await world.sleep(1_000)
        return payments.join() === 'card'
      })
    },
  },

  'an error that the work has passed on is forgotten': {
    gaps: {
      call: 'an id remembers the error of a method with nested calls',
      worker: 'gyre cannot tell that a restarted worker repeats earlier work',
      'stored object': 'an object has no attempts, so it calls entities as a client does',
    },
    holds(kind) {
      let isDown = true
      const act = () => isDown && Promise.reject(new Error('down'))
      const work = ({ cells }) => cells.get('key', { callId: 'bill' }).act()
      return runTrial(kind, { work, act }, async (trial) => {
        await trial.begin()
        await trial.world.sleep(1_000)
        isDown = false
        await trial.world.sleep(20_000)
        return trial.isDone
      })
    },
  },

  'a nested BUSY is no outcome': {
    holds(kind) {
      function open(host) {
        const options = { ...host.options, maxJobs: 1 }
        host.full = queue(host.cluster, 'full', (ms: number) => sleep(ms), options)
      }
      const work = ({ full }) => full.get('key').add(0)
      return runTrial(kind, { work, open }, async (trial) => {
        const [host] = trial.hosts
        await host.run(() => host.full.get('key').add(8_000))
        await trial.begin()
        await trial.world.sleep(30_000)
        return trial.isDone
      })
    },
  },

  'work can finish its calls while the only member stops': {
    gaps: { task: 'a task may never end, so it is aborted' },
    holds: (kind) => finishesInStop(kind, 1),
  },

  'work can finish its calls while all members stop': {
    gaps: { task: 'a task may never end, so it is aborted' },
    holds: (kind) => finishesInStop(kind, 3),
  },

  'work starts in a clean async context': {
    holds(kind) {
      const user = new AsyncLocalStorage<string>()
      let leaks = 0
      function work(_, key: string) {
        if (user.getStore() !== undefined) leaks++
        user.enterWith(key)
      }
      return runTrial(kind, { units: 8, isInMemory: true, work }, async (trial) => {
        await trial.begin()
        await trial.world.sleep(2_000)
        return trial.isDone && leaks === 0
      })
    },
  },
}

for (const [title, { holds, gaps = {} }] of Object.entries(RULES)) {
  t.test(title, async (t) => {
    for (const kind of Object.keys(KINDS)) if (!(kind in gaps)) t.ok(await holds(kind), kind)
  })
}
