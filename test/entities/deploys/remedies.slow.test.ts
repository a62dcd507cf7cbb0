import t from 'tap'
import { Entity, type EntityOptions, EntityTask } from '../../../lib/entities/index.js'
import { type Members, errorOf, keyOn, sleep, withMembers } from '../members.js'

/** After this time, the backoff of failing work has reached a minute. */
const STUCK_MS = 200_000
const RESUME_MS = 5_000
const BOTH = /finish the deployment, or else add the old name as an alias/
const migrate = (state: unknown): unknown => state

class Bare extends Entity<any> {
  state = { count: 0 }

  tell(): void {
    ;(this.send(this.env.receivers, 'a') as any).add()
  }
}

class Full extends Bare {
  job = new EntityTask(
    this,
    'job',
    () => sleep(60_000),
    () => this.add(),
  )

  add(): number {
    return ++this.state.count
  }

  alarm(): void {
    this.add()
  }
}

/** Restarts a member, which then hosts only `receivers`. */
async function restart(
  members: Members,
  node: number,
  Class: new () => Bare,
  options?: EntityOptions,
) {
  const { world, clusters } = members
  await clusters[node].leave()
  world.kill(node)
  clusters[node] = await world.join(node)
  return members.openOn(node, 'receivers', Class, options)
}

/** Resolves at the start of a backoff that has reached its maximum. */
async function awaitLongBackoff({ world, faults }: Members): Promise<void> {
  await world.sleep(STUCK_MS)
  const { length } = faults
  await world.until(() => faults.length > length, STUCK_MS)
}

async function countOf(members: Members, key = 'a'): Promise<number | undefined> {
  const row = await members.row('receivers', key)
  return row && JSON.parse(row.data).state?.count
}

function problemOf({ clusters: [cluster] }: Members, code: string): string {
  const { message, help } = cluster.status().troubles.find((one) => one.code === code) ?? {}
  return `${message}; ${help}`
}

t.test('a message to an unknown method names both remedies, and resumes with the alias', (t) =>
  withMembers(2, async (members, world) => {
    members.openOn(1, 'receivers', Bare)
    const receivers = members.openOn(0, 'receivers', Full, { host: false })
    await members.openOn(0, 'senders', Bare, { env: { receivers } }).get('a').tell()
    await awaitLongBackoff(members)
    t.match(members.faults.at(-1)?.message, BOTH)
    t.match(problemOf(members, 'MESSAGES_STUCK'), BOTH)
    await restart(members, 1, Full)
    await t.resolves(world.until(async () => (await countOf(members)) === 1, RESUME_MS))
  }),
)

const TASK = { id: 't', args: [], attempt: 0, startedAt: 1 }
const STORED = {
  alarm: { alarm: { at: 1 } },
  task: { format: 2, tasks: { job: [TASK] } },
  callback: { format: 2, tasks: { job: [{ ...TASK, outcome: { status: 'stopped' } }] } },
}
for (const [kind, work] of Object.entries(STORED)) {
  t.test(`an unknown ${kind} names both remedies, and resumes with the alias`, (t) =>
    withMembers(1, async (members, world) => {
      const record = { format: 1, version: 1, receipts: [], state: { count: 0 }, ...work }
      await members.put('receivers', 'a', JSON.stringify(record), 0)
      await members.open('receivers', Bare)
      await awaitLongBackoff(members)
      t.match(members.faults.at(-1)?.message, BOTH)
      t.match(problemOf(members, kind === 'alarm' ? 'ALARMS_FAILING' : 'TASKS_STUCK'), BOTH)
      await restart(members, 0, Full)
      const limitMs = RESUME_MS + (kind === 'task' ? 60_000 : 0)
      await t.resolves(world.until(async () => (await countOf(members)) === 1, limitMs))
    }),
  )
}

t.test('a record that no host can run is explained, and its work resumes when one can', (t) =>
  withMembers(2, async (members, world) => {
    const [old] = await members.open('receivers', Full)
    const key = keyOn(old)
    const record = { format: 1, version: 2, receipts: [], state: { count: 0 }, alarm: { at: 1 } }
    await members.put('receivers', key, JSON.stringify(record), 1)
    const advice = 'finish the deployment, or else restore the higher version'
    const explanation = new RegExp(`and no available host runs version 2; ${advice}`)
    t.match((await errorOf(old.get(key).add())).message, explanation)
    await world.sleep(STUCK_MS)
    t.match(problemOf(members, 'STATE_TOO_NEW'), explanation)

    await members.clusters[1].leave()
    world.kill(1)
    const canary = (members.clusters[1] = await world.join(1, { weight: 0 }))
    members.openOn(1, 'receivers', Full, { version: 2, migrate })
    await world.sleep(RESUME_MS)
    t.match(problemOf(members, 'STATE_TOO_NEW'), /each host with version 2 .* has weight 0/)
    // The weight is so low that hashing gives the canary no slot.
    canary.setTraits({ weight: 0.0001 })
    await t.resolves(world.until(async () => (await countOf(members, key)) === 1, RESUME_MS))
    t.equal(old.ring.owned.length, 15, 'the old host keeps its other slots')
    t.equal(problemOf(members, 'STATE_TOO_NEW'), 'undefined; undefined')
  }),
)

t.test('a canary keeps every migrated slot, however many there are', (t) =>
  withMembers(2, async (members, world) => {
    const ring = { slots: 1_024 }
    const canary = members.openOn(1, 'receivers', Full, { version: 2, migrate, ring })
    const keys = Array.from({ length: 1_500 }, (_, index) => `k${index}`)
    await Promise.all(keys.map((key) => canary.get(key).add()))
    const old = members.openOn(0, 'receivers', Full, { ring })
    await world.sleep(2_000)
    t.ok(old.ring.owned.length > 450)
    const startedAt = world.now
    t.same(new Set(await Promise.all(keys.map((key) => old.get(key).add()))), new Set([2]))
    t.ok(world.now - startedAt < RESUME_MS)
    t.same(members.faults, [])
  }),
)

t.test('a migration that keeps throwing is a problem that is not urgent, until it succeeds', (t) =>
  withMembers(1, async (members, world) => {
    let isBroken = true
    const broken = (state: unknown): unknown => {
      if (isBroken) throw new Error('no such field')
      return state
    }
    await members.put(
      'receivers',
      'a',
      JSON.stringify({ format: 1, version: 1, receipts: [], state: { count: 0 } }),
    )
    const [receivers] = await members.open('receivers', Full, { version: 2, migrate: broken })
    for (let call = 0; call < 3; call++) await errorOf(receivers.get('a').add())
    const troubles = () => members.clusters[0].status().troubles
    t.same(troubles(), [])
    await world.sleep(6_000)
    t.match(troubles(), { length: 1, 0: { code: 'MIGRATIONS_FAILING', urgent: false } })
    t.match(
      (await receivers.inspect('a')).lastErrors.find(({ kind }) => kind === 'version'),
      { message: /no such field/ },
    )
    isBroken = false
    await receivers.get('a').add()
    t.same(troubles(), [])
  }),
)
