import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import t from 'tap'
import { schedule } from '../../lib/schedules/index.js'
import {
  Entity,
  EntityLog,
  type EntityStore,
  EntityTask,
  entities,
  memoryStore,
} from '../../lib/entities/index.js'
import type { Cluster } from '../../lib/index.js'
import type { Fault } from '../../sim/index.js'
import { SharedStore } from '../support/accounts.js'
import { FAULTS, FailingEntities } from '../support/failing-entities.js'
import { loseFrames } from '../support/lost-frames.js'
import { fired, type Firing, RULES, tell } from '../support/shop.js'

// These tests check when each Prometheus alert fires, when it resolves, and when it stays silent.

const skip =
  spawnSync('promtool', ['--version']).status === 0
    ? false
    : 'needs promtool, of Debian’s prometheus'

const MINUTE = 60_000
const upTo = (count: number): number[] => Array.from({ length: count }, (_, i) => i)

t.test(
  'GyreMembersFaulty fires until the member returns, even across restarts',
  { skip },
  async (t) => {
    await tell(t, 5, async (shop) => {
      await shop.startAll(5)
      await shop.run(4 * MINUTE, [])
      shop.kill(4)
      await shop.run(4 * MINUTE, [])
      const dead: Firing = [['GyreMembersFaulty', { member: 'shop-4' }]]
      await shop.run(2 * MINUTE, dead)
      await shop.roll(upTo(4), 25_000, dead)
      await shop.run(6 * MINUTE, dead)
      await shop.start(4)
      await shop.run(MINUTE, [])
    })
  },
)

t.test('GyreMembersFaulty resolves when the member is forgotten', { skip }, async (t) => {
  await tell(t, 3, async (shop) => {
    await shop.startAll(3)
    await shop.run(MINUTE)
    shop.kill(2)
    await shop.run(7 * MINUTE, [['GyreMembersFaulty', { member: 'shop-2' }]])
    shop.running.get(0)?.forget('shop-2')
    await shop.run(MINUTE, [])
  })
})

t.test('a rolling restart and a scale-down of ten members fire no alert', { skip }, async (t) => {
  await tell(t, 10, async (shop) => {
    await shop.startAll(10)
    await shop.run(MINUTE, [])
    // Restarting at the scrape interval is the worst case, because every scrape of a member sees
    // the same phase of a restart.
    await shop.roll(upTo(10), 30_000, [])
    await shop.roll(upTo(4), 23_000, [])
    for (const index of upTo(10).slice(1).toReversed()) {
      await shop.remove(index)
      await shop.run(20_000, [])
    }
    for (let i = 0; i < 5; i++) await shop.run(MINUTE, [])
  })
})

t.test('replacing members and scaling up fire no alert', { skip }, async (t) => {
  await tell(t, 12, async (shop) => {
    await shop.startAll(4)
    await shop.run(4 * MINUTE, [])
    for (const index of upTo(4)) {
      await shop.start(4 + index)
      await shop.run(15_000, [])
      await shop.remove(index)
      await shop.run(15_000, [])
    }
    for (const index of upTo(4)) {
      await shop.start(8 + index)
      await shop.run(20_000, [])
    }
    for (let i = 0; i < 5; i++) await shop.run(MINUTE, [])
  })
})

for (const size of [3, 5]) {
  t.test(
    `a partition into ${size} and ${10 - size} fires alerts until it heals`,
    { skip },
    async (t) => {
      await tell(t, 10, async (shop) => {
        await shop.startAll(10)
        await shop.run(MINUTE, [])
        const heal = shop.world.partition([upTo(size), upTo(10).slice(size)])
        const split: Firing = [['GyreViewsDiffer'], ['GyreTwoOwners', { ring: 'jobs' }]]
        await shop.run(5 * MINUTE, split)
        await shop.run(2 * MINUTE, split)
        heal()
        await shop.run(2 * MINUTE, [])
      })
    },
  )
}

t.test('GyreAlone fires only for a member that expects other members', { skip }, async (t) => {
  await tell(t, 3, async (shop) => {
    await shop.start(0, { seeds: [shop.world.node(0).endpoint] })
    await shop.run(10 * MINUTE, [])
    await shop.stop(0)
    await shop.start(0)
    const labels = { member: 'shop-0', instance: '10.0.0.0:9700' }
    await shop.run(4 * MINUTE, [['GyreAlone', labels]])
    await shop.start(1)
    await shop.run(MINUTE, [])
  })
})

t.test(
  'GyreClusterDown fires if all members crash, but not if they are removed',
  { skip },
  async (t) => {
    await tell(t, 3, async (shop) => {
      await shop.startAll(3)
      await shop.run(MINUTE)
      for (const index of upTo(3)) shop.kill(index)
      await shop.run(4 * MINUTE, [['GyreClusterDown']])
      await shop.run(70 * MINUTE, [['GyreClusterDown']])
      await shop.startAll(3)
      await shop.run(MINUTE, [])
      for (const index of upTo(3)) await shop.remove(index)
      await shop.run(4 * MINUTE, [])
    })
  },
)

t.test('GyreSlotsUnowned fires with the name of the ring', { skip }, async (t) => {
  await tell(t, 4, async (shop) => {
    shop.ring = { mode: 'majority', voters: ['shop-1', 'shop-2', 'shop-3'] }
    await shop.startAll(4)
    await shop.run(4 * MINUTE, [])
    for (const index of [2, 3]) shop.kill(index)
    await shop.run(4 * MINUTE, [['GyreSlotsUnowned', { ring: 'jobs' }]])
    for (const index of [2, 3]) await shop.start(index)
    await shop.run(MINUTE, [])
  })
})

t.test('GyreLeaseStoreUnreachable fires for each member without the store', { skip }, async (t) => {
  await tell(t, 3, async (shop) => {
    shop.hasLeases = true
    await shop.startAll(3)
    await shop.run(MINUTE, [])
    const alerts: Firing = upTo(3).map((at) => [
      'GyreLeaseStoreUnreachable',
      { member: `shop-${at}` },
    ])
    for (const [members, firing] of [
      [[1], [alerts[1]]],
      [upTo(3), [...alerts, ['GyreSlotsUnowned', { ring: 'jobs' }]]],
    ]) {
      const restore = shop.world.storeTrouble.trouble(members, Infinity)
      await shop.run(4 * MINUTE, firing)
      await shop.run(2 * MINUTE, firing)
      restore()
      await shop.run(1.5 * MINUTE, [])
    }
  })
})

t.test('a deploy and brief outages of the lease store fire no alert', { skip }, async (t) => {
  await tell(t, 3, async (shop) => {
    const staySilent = async (ms: number): Promise<void> => {
      for (let passed = 0; passed < ms; passed += 15_000) await shop.run(15_000, [])
    }
    shop.hasLeases = true
    await shop.startAll(3)
    await staySilent(MINUTE)
    await shop.roll([0, 1, 2, 0, 1, 2], 30_000, [])
    for (const members of [[1], upTo(3)]) {
      const restore = shop.world.storeTrouble.trouble(members, Infinity)
      await staySilent(MINUTE)
      restore()
      await staySilent(4 * MINUTE)
    }
  })
})

t.test('GyreRingClosed fires until the ring is opened again', { skip }, async (t) => {
  await tell(t, 3, async (shop) => {
    await shop.startAll(3)
    await shop.run(MINUTE, [])
    for (const [index, cluster] of shop.running) {
      cluster.on('fault', () => {}).ring('mail', { slots: index === 2 ? 32 : 16 })
    }
    await shop.run(2 * MINUTE, [['GyreRingClosed', { member: 'shop-2' }]])
    shop.running.get(2)?.ring('mail', { slots: 16 })
    await shop.run(MINUTE, [])
  })
})

t.test('GyreFlapping fires for a member in a crash loop', { skip }, async (t) => {
  await tell(t, 3, async (shop) => {
    await shop.startAll(3)
    await shop.run(2 * MINUTE, [])
    for (let i = 0; i < 4; i++) {
      shop.kill(2)
      await shop.run(10_000)
      await shop.start(2)
      await shop.run(50_000)
    }
    await shop.run(MINUTE, [['GyreFlapping', { member: 'shop-2' }]])
    await shop.run(15 * MINUTE, [])
  })
})

t.test('GyreDetour names a member without UDP, and the fault code', { skip }, async (t) => {
  const faults: readonly Fault[] = [
    { kind: 'noudp', atMs: 4 * MINUTE, forMs: 15 * MINUTE, from: [3], with: { ways: 'both' } },
  ]
  await tell(
    t,
    5,
    async (shop) => {
      await shop.startAll(5)
      await shop.run(4 * MINUTE, [])
      await shop.run(14 * MINUTE, [['GyreDetour', { member: 'shop-3', code: 'NO_DATAGRAMS' }]])
      await shop.run(5 * MINUTE, [])
    },
    faults,
  )
})

t.test('GyreSlow and GyreFlapping fire for a member with high latency', { skip }, async (t) => {
  const late: Fault = {
    kind: 'delay',
    atMs: 4 * MINUTE,
    forMs: 10 * MINUTE,
    to: [3],
    with: { ms: 2_000 },
  }
  await tell(
    t,
    5,
    async (shop) => {
      await shop.startAll(5)
      await shop.run(4 * MINUTE, [])
      const labels = { member: 'shop-3', instance: '10.0.0.3:9700' }
      await shop.run(9 * MINUTE, [
        ['GyreSlow', labels],
        ['GyreFlapping', { member: 'shop-3' }],
      ])
      await shop.run(12 * MINUTE, [])
    },
    [late],
  )
})

t.test('GyreFlapping fires for a member that stalls repeatedly', { skip }, async (t) => {
  await tell(t, 5, async (shop) => {
    await shop.startAll(5)
    await shop.run(4 * MINUTE, [])
    for (let i = 0; i < 25; i++) {
      shop.world.stall(3, 6_000)
      await shop.run(20_000)
    }
    await shop.run(0, [['GyreFlapping', { member: 'shop-3' }]])
    await shop.run(12 * MINUTE, [])
  })
})

t.test('GyreMemberUnreliable fires even if the member is not scraped', { skip }, async (t) => {
  await tell(t, 3, async (shop) => {
    await shop.startAll(3)
    for (const _ of upTo(2)) {
      await shop.run(2 * MINUTE, [])
      shop.world.stall(2, 25_000)
    }
    await shop.run(MINUTE)
    shop.targets.delete(2)
    const labels = { member: 'shop-2', evidence: 'outages', slots: 'yielded' }
    await shop.run(3 * MINUTE, [['GyreMemberUnreliable', labels]])
    shop.targets.add(2)
    await shop.run(5 * MINUTE, [])
  })
})

t.test('GyreViewsDiffer fires even if only a few members are scraped', { skip }, async (t) => {
  await tell(t, 6, async (shop) => {
    await shop.startAll(6)
    for (const index of [1, 2, 3, 4]) shop.targets.delete(index)
    await shop.run(12 * MINUTE, [])
    shop.world.partition([upTo(4), [4, 5]])
    const dead = [1, 2, 3, 4].map((i) => ['GyreMembersFaulty', { member: `shop-${i}` }] as const)
    await shop.run(12 * MINUTE, [['GyreViewsDiffer'], ...dead])
  })
})

t.test('GyreViewsDiffer fires if a member never learns of another member', { skip }, async (t) => {
  await tell(t, 4, async (shop) => {
    await shop.startAll(2)
    await shop.start(2, { protocol: { membersMax: 3 } })
    await shop.start(3)
    await shop.run(4 * MINUTE, [['GyreViewsDiffer'], ['GyreSlotsUnowned', { ring: 'jobs' }]])
    await shop.remove(3)
    await shop.run(2 * MINUTE, [])
  })
})

const CARTS = { type: 'carts' }

class Cart extends Entity {
  state = []
}

t.test('the alerts of the memory store follow its members', { skip }, async (t) => {
  await tell(t, 3, async (shop) => {
    shop.hasEntities = true
    await shop.start(0, { seeds: [shop.world.node(0).endpoint] })
    await shop.run(2 * MINUTE, [['GyreSlotsWaiting', CARTS]])
    await shop.start(1)
    await shop.run(MINUTE, [])
    await shop.roll([0, 1], 30_000, [])
    await shop.remove(1)
    await shop.run(4 * MINUTE, [])
    await shop.run(2 * MINUTE, [['GyreBackupsMissing', CARTS]])
    await shop.start(1)
    await shop.run(MINUTE, [])
  })
})

t.test('GyreDatabaseUnreachable fires for a member without its database', { skip }, async (t) => {
  await tell(t, 3, async (shop) => {
    await shop.startAll(3)
    for (const [index, cluster] of shop.running) {
      const node = shop.world.node(index)
      const options = { store: node.store.entities, ring: { slots: 16 } }
      node.run(() => entities(cluster, 'carts', Cart, options))
    }
    await shop.run(MINUTE, [])
    const restore = shop.world.storeTrouble.trouble([1], Infinity)
    await shop.run(2 * MINUTE, [['GyreDatabaseUnreachable', { member: 'shop-1' }]])
    restore()
    await shop.run(MINUTE, [])
  })
})

t.test(
  'GyreStoresDiffer fires until the member with its own database stops',
  { skip },
  async (t) => {
    await tell(t, 3, async (shop) => {
      await shop.startAll(3)
      for (const [index, cluster] of shop.running) {
        const node = shop.world.node(index)
        const open: EntityStore['open'] = (context) => {
          return node.store.entities.open({ ...context, type: `${index === 2} ${context.type}` })
        }
        const options = { store: { shared: true, open }, ring: { slots: 16 } }
        node.run(() => entities(cluster, 'carts', Cart, options))
      }
      await shop.run(2 * MINUTE, [['GyreStoresDiffer']])
      await shop.remove(2)
      await shop.run(MINUTE, [])
    })
  },
)

t.test('GyreEntitiesLost fires after both copies of a slot are lost', { skip }, async (t) => {
  await tell(t, 5, async (shop) => {
    shop.hasEntities = true
    await shop.startAll(5)
    await shop.run(MINUTE, [])
    const ring = (shop.running.get(0) as Cluster).ring('carts')
    const holders = ring.preferenceListOfSlot(0, 2).map(({ id }) => Number(id.at(-1)))
    for (const index of holders) shop.kill(index)
    await shop.run(10_000)
    for (const index of holders) await shop.start(index)
    await shop.run(MINUTE, [['GyreEntitiesLost', CARTS]])
  })
})

class Notes extends Entity {
  state = ''
  set(text: string): void {
    this.state = text
  }
}

t.test('GyreMemoryLow precedes GyreMemoryFull, and deletions end both', { skip }, async (t) => {
  await tell(t, 3, async (shop) => {
    for (const index of upTo(2)) await shop.start(index, { maxMemoryBytes: 100_000 })
    const [notes] = [...shop.running].map(([index, cluster]) => {
      return shop.world
        .node(index)
        .run(() => entities(cluster, 'notes', Notes, { store: memoryStore(), ring: { slots: 16 } }))
    })
    const write = async (count: number, length: number): Promise<void> => {
      for (const key of upTo(count)) await notes.get(`${key}`).set('x'.repeat(length))
    }
    await write(8, 10_000)
    await shop.run(4 * MINUTE, [])
    await shop.run(2 * MINUTE, [['GyreMemoryLow']])
    await write(10, 10_000)
    await shop.run(MINUTE, [['GyreMemoryLow'], ['GyreMemoryFull']])
    await write(10, 0)
    await shop.run(4 * MINUTE, [])
  })
})

t.test('GyrePossibleLoss fires if a member hangs and then exits', { skip }, async (t) => {
  await tell(t, 3, async (shop) => {
    shop.hasEntities = true
    await shop.startAll(2)
    await shop.run(MINUTE, [])
    shop.world.stall(0, 20_000)
    await shop.run(10_000)
    shop.kill(0)
    await shop.start(0)
    await shop.run(MINUTE, [['GyrePossibleLoss', { member: 'shop-1' }]])
  })
})

t.test('GyreBackupStalled fires while a backup confirms no writes', { skip }, async (t) => {
  await tell(t, 3, async (shop) => {
    await shop.startAll(2)
    const [first] = [0, 1].map((index) => {
      const cluster = shop.running.get(index) as Cluster
      const options = { store: memoryStore(), ring: { slots: 16 }, timeoutMs: 1_000 }
      return shop.world.node(index).run(() => entities(cluster, 'carts', Notes, options))
    })
    await shop.run(MINUTE, [])
    const { peers } = first.ring
    const { request } = peers
    const restoreLinks = loseFrames(({ length }) => length > 1_400)
    t.teardown(restoreLinks)
    peers.request = (...args) => {
      return args[2].length > 1_400 ? Promise.reject(new Error('lost')) : request.apply(peers, args)
    }
    const key = [...'abcdefghij'].find((one) => first.ring.owns(one)) as string
    void shop.world.node(0).run(() =>
      first
        .get(key)
        .set('x'.repeat(2_000))
        .catch(() => {}),
    )
    await shop.run(2 * MINUTE, [['GyreBackupStalled', { member: 'shop-0' }]])
    peers.request = request
    restoreLinks()
    await shop.run(MINUTE, [])
  })
})

t.test('each fault of an entity fires one alert, which names its type', { skip }, async (t) => {
  await tell(t, 3, async (shop) => {
    await shop.startAll(3)
    const failing = new FailingEntities([...shop.running.values()], (index, work) => {
      return shop.world.node(index).run(work)
    })
    const [record, , version, alarm, message, task] = FAULTS
    const firing = FAULTS.map(({ alert, type }) => [alert, { type }] as const)
    await failing.start()
    await shop.run(MINUTE, [])
    await failing.fail()
    for (const count of [1, 1, 2, 2, 6]) {
      await shop.run(count === 1 ? 55_000 : 80_000, firing.slice(0, count))
      await failing.call()
    }
    // The next scrape has the time of the last check, and must not see the repairs.
    await shop.run(10_000)
    const { types } = failing
    await types[record.type].repair(record.key, { action: 'delete' })
    await types[alarm.type].repair(alarm.key, { action: 'cancel', target: 'alarm' })
    await types[message.type].repair(message.key, { action: 'cancel', target: 'messages' })
    await types[task.type].repair(task.key, { action: 'cancel', target: 'tasks' })
    await types[version.type].repair(version.key, {
      action: 'replace',
      overwrite: true,
      state: { items: [] },
    })
    failing.outages.delete('database')
    await failing.call()
    await shop.run(MINUTE, [])
  })
})

t.test('failing tasks and unwritten log pages fire their alerts', { skip }, async (t) => {
  const store = new SharedStore()
  let isDown = true
  const check = (): void => {
    if (isDown) throw new Error('down')
  }
  class Archive extends Entity {
    state = {}
    lines = new EntityLog(this, 'lines')
    upload = new EntityTask(this, 'upload', check, undefined, { retries: 100 })
    add(): void {
      this.lines.append('x'.repeat(10_000))
      this.upload.start()
    }
  }
  store.before = (_operation, _member, type) => type.startsWith('gyre:pages:') && check()
  await tell(t, 3, async (shop) => {
    await shop.startAll(3)
    const [carts] = [...shop.running].map(([index, cluster]) => {
      cluster.on('fault', () => {})
      return shop.world
        .node(index)
        .run(() => entities(cluster, 'carts', Archive, { store, ring: { slots: 16 } }))
    })
    await shop.run(MINUTE, [])
    await carts.get('ann').add()
    await shop.run(6 * MINUTE, [
      ['GyreTasksFailing', { type: 'carts' }],
      ['GyreLogsStuck', { type: 'carts' }],
    ])
    await shop.run(10_000)
    isDown = false
    await shop.run(2 * MINUTE, [])
  })
})

t.test(
  'a schedule behind a hanging run fires its alert until it has caught up',
  { skip },
  async (t) => {
    const store = new SharedStore()
    let hangs = true
    await tell(t, 3, async (shop) => {
      const job = () => shop.world.until(() => !hangs, 20 * MINUTE)
      await shop.startAll(3)
      for (const [index, cluster] of shop.running)
        shop.world
          .node(index)
          .run(() => schedule(cluster, 'billing', '*/20 * * * * *', job, { store }))
      await shop.run(5 * MINUTE, [])
      await shop.run(3 * MINUTE, [['GyreSchedulesBehind', { schedule: 'billing' }]])
      await shop.run(10_000)
      hangs = false
      await shop.run(2 * MINUTE, [])
    })
  },
)

t.test('a waiting task and a withheld host fire their alerts', { skip }, async (t) => {
  const store = new SharedStore()
  class Render extends Entity {
    state = {}
    job = new EntityTask(this, 'job', () => new Promise(() => {}), undefined, { runOn: 'any' })
    start(): void {
      this.job.start()
    }
  }
  await tell(t, 3, async (shop) => {
    const open = (index: number, hasStore = true) => {
      const cluster = shop.running.get(index) as Cluster
      cluster.on('fault', () => {})
      const options = { store: hasStore ? store : memoryStore(), maxTasks: 1, ring: { slots: 16 } }
      return shop.world.node(index).run(() => entities(cluster, 'carts', Render, options))
    }
    await shop.startAll(3)
    const [carts] = [open(0), open(1)]
    await shop.run(MINUTE, [])
    const withheld = open(2, false)
    for (const key of 'abc') await carts.get(key).start()
    await shop.run(4 * MINUTE, [])
    await shop.run(3 * MINUTE, [
      ['GyreTasksWaiting', { type: 'carts' }],
      ['GyreHostWithheld', { member: 'shop-2' }],
    ])
    await shop.run(10_000)
    await withheld.close()
    open(2)
    await shop.run(MINUTE, [])
  })
})

t.test('a backlog behind a limit fires an alert, unless it is paused', { skip }, async (t) => {
  class Render extends Entity {
    state = {}
    job = new EntityTask(this, 'job', () => new Promise(() => {}))
    start(): void {
      this.job.start()
    }
  }
  await tell(t, 3, async (shop) => {
    await shop.startAll(3)
    const options = { store: new SharedStore(), taskLimits: [{ running: 1 }], ring: { slots: 16 } }
    const carts = shop.world
      .node(0)
      .run(() => entities(shop.running.get(0) as Cluster, 'carts', Render, options))
    await shop.run(MINUTE, [])
    for (const key of 'abc') await carts.get(key).start()
    await shop.run(4 * MINUTE, [])
    await shop.run(3 * MINUTE, [['GyreTasksLimited', { type: 'carts' }]])
    await shop.run(10_000)
    await carts.tasks.pause()
    await shop.run(3 * MINUTE, [])
  })
})

t.test('a lasting overload fires an alert until it ends', { skip }, async (t) => {
  class Desk extends Entity {
    state = {}
    serve(): Promise<void> {
      return new Promise((resolve) => setTimeout(resolve, 2_000))
    }
  }
  await tell(t, 3, async (shop) => {
    await shop.startAll(3)
    const timer = shop.world.node(0).run(() => {
      const desks = entities(shop.running.get(0) as Cluster, 'carts', Desk, {
        store: new SharedStore(),
        maxWaitMs: 500,
      })
      return setInterval(
        () =>
          desks
            .get('ann')
            .serve()
            .catch(() => {}),
        500,
      )
    })
    await shop.run(4 * MINUTE, [])
    await shop.run(3 * MINUTE, [['GyreOverloaded', {}]])
    await shop.run(10_000)
    shop.world.node(0).run(() => clearInterval(timer))
    await shop.run(MINUTE, [])
  })
})

t.test('workers that keep failing fire an alert until they recover', { skip }, async (t) => {
  await tell(t, 3, async (shop) => {
    await shop.startAll(3)
    let isBroken = true
    for (const [index, cluster] of shop.running) {
      shop.world.node(index).run(() => {
        cluster.ring('feeds', { slots: 8 }).each(() => {
          if (isBroken) throw new Error('the password has expired')
        })
      })
    }
    await shop.run(4 * MINUTE, [])
    await shop.run(3 * MINUTE, [['GyreWorkersFailing', { name: 'feeds' }]])
    isBroken = false
    await shop.run(MINUTE)
    await shop.run(MINUTE, [])
  })
})

t.test('a dropped message fires an alert until it is discarded', { skip }, async (t) => {
  const store = new SharedStore()
  await tell(t, 3, async (shop) => {
    class Thrower extends Entity {
      state = {}
      post(): void {
        this.send(carts, 'bob').reject()
      }
      reject(): void {
        throw new Error('down')
      }
    }
    await shop.startAll(3)
    const [carts] = [...shop.running].map(([index, cluster]) => {
      cluster.on('fault', () => {})
      return shop.world
        .node(index)
        .run(() => entities(cluster, 'carts', Thrower, { store, ring: { slots: 16 } }))
    })
    await shop.run(MINUTE, [])
    await carts.get('ann').post()
    await shop.run(2 * MINUTE, [['GyreMessagesDropped', { type: 'carts' }]])
    await shop.run(10_000)
    await carts.repair('bob', { action: 'discard', target: 'all' })
    await shop.run(MINUTE, [])
  })
})

t.test('the dashboard shows one cluster and labels members by id', { skip }, async (t) => {
  const text = readFileSync('deploy/grafana.json', 'utf8')
  const { panels, templating } = JSON.parse(text)
  t.match(templating.list[1], { name: 'cluster', query: 'label_values(gyre_info, cluster)' })
  await tell(t, 3, async (shop) => {
    shop.reader += text
    shop.hasEntities = true
    await shop.startAll(3)
    class Hook extends Entity {
      state = {}
      send(): void {}
    }
    const options = { store: new SharedStore(), taskLimits: [{ running: 1 }], ring: { slots: 16 } }
    shop.world.node(0).run(() => entities(shop.running.get(0) as Cluster, 'hooks', Hook, options))
    await shop.run(2 * MINUTE)
    shop.kill(2)
    await shop.run(2 * MINUTE, [])
    for (const { expr, legendFormat } of panels.flatMap(({ targets }: any) => targets)) {
      const own = expr.replaceAll('group_left (id) gyre_info', '')
      t.notMatch(
        own,
        /gyre_\w+(?!\w|\{cluster=~"\$cluster")/,
        'every query is limited to the selected cluster',
      )
      t.notMatch(legendFormat, /instance/)
      const labels = [...legendFormat.matchAll(/\{\{(\w+)\}\}/g)].map(([, label]) => label)
      shop.yields(expr.replaceAll('$cluster', 'shop'), labels)
    }
  })
})

t.test('every alert has a test scenario and a severity', { skip }, async (t) => {
  for (const { alert, labels } of RULES) {
    t.ok(fired.has(alert), `${alert} has fired`)
    t.match(labels.severity, /^(critical|warning)$/)
  }
})

t.test('no alert fires on a problem that OpenTelemetry reports as 0', async (t) => {
  const rules = readFileSync('deploy/alerts.yaml', 'utf8')
  const lines = rules.split('\n').filter((line) => line.includes('gyre_trouble{'))
  t.ok(lines.length > 0)
  t.same(
    lines.filter((line) => !line.includes('> 0')),
    [],
  )
})
