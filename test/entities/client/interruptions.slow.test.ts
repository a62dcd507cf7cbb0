import t from 'tap'
import { Entity, type RegisteredEntities } from '../../../lib/entities/index.js'
import { type World, errorOf, withMembers } from '../members.js'

const WEB = 0
const HOSTS = [1, 2, 3]
const KEYS = [...'abcdefghijklmnopqrstuvwxyz']

class Trap extends Entity<{ spring(): Promise<void> | void }> {
  state = 0
  spring(): Promise<void> | void {
    return this.env.spring()
  }
  onConnect(): Promise<void> | void {
    return this.spring()
  }
}

type Traps = RegisteredEntities<Trap>
const USES = {
  call: (traps: Traps, key: string) => traps.get(key).spring(),
  watcher: (traps: Traps, key: string) => traps.watch(key),
  request: ({ ring }: Traps, key: string) => {
    return ring.forward('spring', key, Buffer.alloc(0), { idempotent: true, timeoutMs: 30_000 })
  },
}

/** Runs `body` with the type of a web process. `spring` runs on each host that receives an attempt. */
function withTraps(
  spring: (world: World, host: number) => Promise<void> | void,
  body: (traps: Traps, world: World) => Promise<void>,
): Promise<void> {
  return withMembers(HOSTS.length + 1, async (members, world) => {
    for (const host of HOSTS) {
      const env = { spring: () => spring(world, host) }
      const type = members.openOn(host, 'traps', Trap, { env })
      type.ring.handle('spring', env.spring, { idempotent: true })
    }
    const options = { host: false, store: undefined, ring: undefined }
    const traps = members.openOn(WEB, 'traps', Trap, options)
    await world.sleep(3_000)
    await body(traps, world)
  })
}

for (const [name, use] of Object.entries(USES)) {
  t.test(`a ${name} that blocks its owners for a while stops at the second`, async (t) => {
    const blocked = new Set<number>()
    const block = (world: World, host: number): Promise<void> => {
      blocked.add(host)
      world.stall(host, 9_000)
      return new Promise(() => {})
    }
    await withTraps(block, async (traps, world) => {
      const startedAt = world.now
      t.match(await errorOf(use(traps, KEYS[0])), { code: 'CALL_LOST', message: /died or hung/ })
      t.ok(world.now - startedAt < 10_000, 'the failure is prompt')
      t.equal(blocked.size, 2)
    })
  })

  t.test(`a ${name} that ends its owners ends only two, even around an interruption`, async (t) => {
    const ended: number[] = []
    const end = (world: World, host: number): Promise<void> => {
      if (ended.push(host) === 1) world.after(6_000_000, world.partition([[WEB], HOSTS]))
      world.after(0, () => world.crash(host))
      return new Promise(() => {})
    }
    await withTraps(end, async (traps) => {
      t.match(await errorOf(use(traps, KEYS[0])), { code: 'CALL_LOST' })
      t.equal(ended.length, 2)
    })
  })

  t.test(`a ${name} that is still undecided at its deadline fails with CALL_LOST`, async (t) => {
    await withTraps(
      () => {},
      async (traps, world) => {
        for (const key of KEYS) await use(traps, key)
        // The web process loses two hosts, and reaches the third only after it has tried both.
        const heal = world.partition([[WEB], HOSTS])
        const errors = Promise.all(KEYS.map((key) => errorOf(use(traps, key))))
        await world.until(() => traps.ring.peers.members.length === 1, 20_000)
        const last = HOSTS.filter((host) => traps.ring.peers.live(`node-${host}`))
        for (const host of HOSTS) if (!last.includes(host)) world.crash(host)
        heal()
        const failed = (await errors).filter(Boolean)
        t.match(failed, [{ code: 'CALL_LOST', message: /cannot confirm that .* survived/ }])
      },
    )
  })
}
