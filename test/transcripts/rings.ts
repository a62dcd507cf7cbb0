import type { ClusterRing, ClusterRingOptions } from '../../lib/index.js'
import type { Script, Stage } from './transcript.js'

// Scripts for slot ownership: handoffs, conflicts, voters, lease stores and routed requests.

const SLOTS = { slots: 8 } as const

/** Opens a ring on all members, and records the changes of its slots in the transcript. */
async function ringsOf(
  { clusters, say }: Stage,
  options: ClusterRingOptions = {},
): Promise<ClusterRing[]> {
  const rings = clusters.map((cluster) => cluster.ring('jobs', { ...SLOTS, ...options }))
  clusters.forEach(({ id }, i) => {
    rings[i].on('prepare', ({ slots, from }) => say(`${id} gets ready for ${slots} of ${from}`))
    rings[i].on('acquire', ({ slots, reason }) => say(`${id} owns ${slots} (${reason})`))
    rings[i].on('release', ({ slots, reason }) => say(`${id} gives up ${slots} (${reason})`))
    rings[i].on('conflict', ({ slot, won, with: other }) => {
      say(`${id} and ${other} both claim ${slot}: ${id} ${won ? 'keeps' : 'loses'} it`)
    })
  })
  await Promise.all(rings.map((ring) => ring.settled()))
  return rings
}

export const RINGS: Readonly<Record<string, Script>> = {
  'a planned move': {
    nodes: 2,
    async play(stage) {
      await ringsOf(stage)
      stage.begin()
      stage.say('a is to own three times as much as b')
      stage.clusters[0].setTraits({ weight: 3 })
      await stage.world.sleep(400)
    },
  },
  'a forced move': {
    nodes: 3,
    about: 'c',
    async play(stage) {
      await ringsOf(stage)
      stage.begin()
      stage.say('c is killed')
      stage.world.kill(2)
      await stage.world.sleep(900)
    },
  },
  'two owners meet': {
    nodes: 3,
    only: '',
    async play(stage) {
      const { world, clusters } = stage
      await ringsOf(stage)
      const heal = world.partition([[0], [1, 2]])
      await world.until(() => clusters[0].members.length === 1, 30_000)
      await world.sleep(3_000)
      stage.begin()
      stage.say('a reaches b and c again')
      heal()
      await world.until(() => clusters.every(({ members }) => members.length === 3), 30_000)
      await world.sleep(1_000)
    },
  },
  'voters grant': {
    nodes: 3,
    about: 'c',
    async play(stage) {
      const voters = ['a', 'b', 'c']
      await ringsOf(stage, { mode: 'majority', voters, stopAfterMs: 1_000 })
      stage.begin()
      stage.say('c renews its right')
      await stage.world.sleep(300)
    },
  },
  'voters are out of reach': {
    nodes: 3,
    only: '',
    async play(stage) {
      const voters = ['a', 'b', 'c']
      const rings = await ringsOf(stage, { mode: 'majority', voters, stopAfterMs: 1_000 })
      stage.begin()
      stage.say('c reaches neither a nor b')
      stage.world.partition([[0, 1], [2]])
      await stage.world.until(() => rings[0].owned.length + rings[1].owned.length === 8, 30_000)
    },
  },
  'a lease is lost': {
    nodes: 1,
    only: '',
    async play(stage) {
      const { clusters, say, world } = stage
      let isDown = false
      const leases = {
        acquire: ({ slots }: { readonly slots: readonly number[] }) => {
          if (isDown) return Promise.reject(new Error('no route to the store'))
          return Promise.resolve({ slots, seen: 0n })
        },
      }
      clusters[0].on('fault', (error) => say(`a reports ${(error as { code?: string }).code}`))
      await ringsOf(stage, { mode: 'lease', leases, stopAfterMs: 500 })
      stage.begin()
      say('the store is down')
      isDown = true
      await world.sleep(900)
      say('the store is back')
      isDown = false
      await world.sleep(500)
    },
  },
  'a process that stood still asks first': {
    nodes: 2,
    only: 'digest',
    async play({ begin, say, world, ...stage }) {
      const [, ring] = await ringsOf({ begin, say, world, ...stage }, { stopAfterMs: 1_000 })
      const [slot] = ring.owned
      begin()
      say('b stands still for 1.5 s')
      world.stall(1, 1_500)
      await ring.runSlot(slot, async ({ check }) => {
        await world.node(1).sleep(1)
        say(`b ${check() ? 'may' : 'may not'} act for ${slot}`)
        while (!check()) await world.node(1).sleep(1)
        say(`b may act for ${slot}`)
      })
    },
  },
  'a request is forwarded': {
    nodes: 2,
    async play(stage) {
      const { clusters, say, begin } = stage
      const rings = await ringsOf(stage)
      for (const [i, ring] of rings.entries()) {
        ring.handle('greet', ({ key, from }) => {
          say(`${clusters[i].id} handles ${String(key)}, sent by ${from}`)
          return Buffer.from('hello')
        })
      }
      // The members announce their handlers, which is not part of this transcript.
      await stage.world.sleep(3_000)
      const key = ['k', 'l', 'm', 'n'].find((one) => rings[1].owns(one)) as string
      begin()
      say(`a forwards ${key}, which b owns`)
      await rings[0].forward('greet', key, Buffer.from('x'))
      say('a has the answer')
    },
  },
  'a request outlives its owner': {
    nodes: 3,
    only: '',
    async play(stage) {
      const { clusters, say, begin, world } = stage
      const rings = await ringsOf(stage)
      for (const [i, ring] of rings.entries()) {
        const handle = async (): Promise<Uint8Array> => {
          say(`${clusters[i].id} begins to handle it`)
          await new Promise<void>((resolve) => void world.node(i).after(100, resolve))
          return Buffer.from('done')
        }
        ring.handle('work', handle, { idempotent: true })
      }
      const key = ['k', 'l', 'm', 'n', 'o', 'p'].find((one) => rings[2].owns(one)) as string
      begin()
      say('a forwards a request that c owns')
      const answer = rings[0].forward('work', key, Buffer.from('x'))
      await world.sleep(50)
      say('c is killed')
      world.kill(2)
      await answer
      say('a has the answer')
    },
  },
}
