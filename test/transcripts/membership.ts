import { componentsOf } from '../support/components.js'
import type { Script } from './transcript.js'

// Scripts for the membership protocol: probes, suspicions, joins, leaves and repairs.

/** Drops everything that member c sends for a while. */
const MUTED: Script = {
  nodes: 4,
  about: 'c',
  async play({ world, begin, say }) {
    begin()
    say('c is heard by none')
    const heal = world.cut([2], [0, 1, 3])
    await world.sleep(900)
    say('c is heard again')
    heal()
    await world.sleep(700)
  },
}

export const MEMBERSHIP: Readonly<Record<string, Script>> = {
  'a suspect refutes': MUTED,
  'a relay saves a probe': {
    nodes: 3,
    probes: true,
    async play({ world, begin, say }) {
      const heals = [world.cut([0], [2]), world.cut([2], [0])]
      begin()
      say('a and c do not reach each other, both reach b')
      await world.sleep(1_000)
      for (const heal of heals) heal()
    },
  },
  'a killed process is given away by its host': {
    nodes: 4,
    about: 'd',
    async play({ world, begin, say }) {
      begin()
      say('d is killed; its host lives')
      world.kill(3)
      await world.sleep(900)
    },
  },
  'a host that is gone answers nothing': {
    nodes: 4,
    about: 'd',
    async play({ world, begin, say }) {
      begin()
      say('a cable is pulled: d is cut off')
      world.partition([[0, 1, 2], [3]])
      await world.sleep(2_500)
    },
  },
  'a process joins': {
    nodes: 2,
    more: 1,
    async play({ begin, say, join, world }) {
      begin()
      say('c starts, with a as its seed')
      await join(2, { seeds: [world.processAt(0).endpoint] })
      await world.sleep(400)
    },
  },
  'a member leaves': {
    nodes: 3,
    about: 'c',
    async play({ clusters, begin, say }) {
      begin()
      await clusters[2].leave()
      say('c has closed its sockets')
    },
  },
  'a restarted member outranks its past': {
    nodes: 3,
    about: 'c',
    async play({ world, begin, say, join }) {
      world.kill(2)
      await world.sleep(5_000)
      begin()
      say('c starts again, with a as its seed')
      await join(2, { seeds: [world.processAt(0).endpoint] })
      await world.sleep(300)
    },
  },
  'two halves find each other again': {
    nodes: 4,
    async play({ world, begin, say, clusters }) {
      const heal = world.partition([
        [0, 1],
        [2, 3],
      ])
      await world.until(() => clusters.every(({ members }) => members.length === 2), 60_000)
      await world.sleep(2_000)
      begin()
      say('a and b reach c and d again')
      heal()
      await world.until(() => clusters.every(({ members }) => members.length === 4), 60_000)
    },
  },
  'missed news are repaired by a sync': {
    nodes: 3,
    async play({ world, clusters, begin, say }) {
      begin()
      say('b changes its metadata; c hears nothing for a while')
      const heal = world.partition([[2], [0, 1]])
      clusters[1].setMeta(Buffer.from('new'))
      await world.sleep(600)
      heal()
      say('c hears again')
      await world.sleep(2_400)
    },
  },
  'a large view is learnt page by page': {
    nodes: 1,
    more: 1,
    only: '⇒',
    async play({ world, clusters, begin, say, join }) {
      const { driver } = componentsOf(clusters[0])
      const meta = new Uint8Array(1_000)
      const records = Array.from({ length: 2_500 }, (_, i) => {
        const endpoint = Uint8Array.of(10, 1, i >> 8, i & 255, 1, 1)
        return { ...driver.node.record, id: Buffer.from(`member-${i}`), endpoint, meta }
      })
      driver.loop.input((now) => driver.node.learn(now, records))
      begin()
      say('b joins over a, which knows 2,500 others')
      await join(1, { seeds: [world.processAt(0).endpoint] })
      say('b is a member')
    },
  },
  'a cluster changes its key': {
    nodes: 3,
    only: '',
    options: { keys: [Buffer.alloc(32, 1)] },
    async play({ clusters, begin, say }) {
      for (const cluster of clusters) {
        const { inbound } = componentsOf(cluster)
        const change = inbound.keyChange.bind(inbound)
        inbound.keyChange = (asked) => {
          say(`${cluster.id} is asked: ${asked.op}`)
          return change(asked)
        }
      }
      begin()
      say('a rotates the keys')
      await clusters[0].keys?.rotate(Buffer.alloc(32, 2))
      say(`keys that all know: ${new Set(clusters.flatMap(({ keys }) => keys?.ids)).size}`)
    },
  },
  'a slow member says that it is slow': {
    nodes: 3,
    about: 'c',
    async play({ world, clusters, begin, say }) {
      begin()
      for (let i = 0; i < 6; i++) {
        say('c stands still for 450 ms')
        world.stall(2, 450)
        await world.sleep(500)
      }
      say(`c ${clusters[0].member('c')?.degraded ? 'is degraded' : 'is not degraded'}, says a`)
    },
  },
  'another process takes an id': {
    nodes: 3,
    options: { logger: { info: () => {}, warn: () => {}, error: () => {} } },
    async play({ world, clusters, begin, say }) {
      clusters[1].on('superseded', (by) => say(`b is told that ${by} has its id now`))
      clusters[1].on('closed', () => say('b is closed'))
      await world.sleep(2_000)
      begin()
      say('c leaves, and starts again under the id of b')
      await clusters[2].close()
      await world.join(2, { id: 'b' })
      await world.sleep(500)
    },
  },
}
