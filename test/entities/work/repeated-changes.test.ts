import t from 'tap'
import {
  type Entities,
  Entity,
  EntityLog,
  EntityTask,
  outsideTurn,
  testEntity,
} from '../../../lib/entities/index.js'
import { type Members, keyOn, sleep, withMembers } from '../members.js'

type Env = { wallets: Entities<Wallet>; plans: Entities<Plan> }
const KINDS = ['alarm', 'callback'] as const
const REFUSAL = /^wallets\(.+\)\.charge\(\) was rolled back, because it would repeat the change/

let isDown = true
let script: (wallet: ReturnType<Env['wallets']['get']>, key: string) => Promise<unknown>

class Wallet extends Entity<Env> {
  state = { charges: 0, ids: [] as string[] }
  entries = new EntityLog<string>(this, 'entries')
  charge(): void {
    this.state.charges++
  }
  chargeOnce(id: string): void {
    if (!this.state.ids.includes(id)) this.state.charges = this.state.ids.push(id)
  }
  chargeIfUp(): void {
    if (!isDown) this.charge()
  }
  chargeThrough(key: string): Promise<void> {
    return this.env.wallets.get(key).charge()
  }
  post(key: string): void {
    this.send(this.env.wallets, key).charge()
  }
  append(): void {
    this.entries.append('charge')
  }
  total(): number {
    return this.state.charges + this.entries.length
  }
}

/** Runs the script, and then fails while the mail server is down. */
class Plan extends Entity<Env> {
  state = { isDone: false }
  job = new EntityTask(
    this,
    'job',
    () => {},
    (): Promise<void> => this.alarm(),
  )
  begin(kind: string): void {
    if (kind === 'alarm') this.setAlarm(Date.now())
    else this.job.start()
  }
  async alarm(): Promise<void> {
    await script(this.env.wallets.get(this.key), this.key)
    if (isDown) throw new Error('the mail server is down')
    this.state.isDone = true
  }
}

async function openScene(members: Members, kind: string) {
  const [wallets] = await members.open('wallets', Wallet, { timeoutMs: 2_000 })
  const all = await members.open('plans', Plan, { timeoutMs: 2_000 })
  const [plans, key] = [all[0], keyOn(all.at(-1)!)]
  isDown = true
  return {
    plans,
    key,
    begin: () => plans.get(key).begin(kind),
    /** Ends the outage, and returns the number of charges and whether the work has finished. */
    async recover() {
      isDown = false
      await sleep(20_000)
      const { state } = await plans.inspect(key)
      return [await wallets.get(key).total(), (state as Plan['state']).isDone]
    },
  }
}

const REPEATING: Record<string, typeof script> = {
  'a state': (wallet) => wallet.charge(),
  'a state, although the error is caught': (wallet) => wallet.charge().catch(() => {}),
  'a log': (wallet) => wallet.append(),
  'an outbox': (wallet, key) => wallet.post(key),
}

const CORRECT: Record<string, typeof script> = {
  'an idempotent call': (wallet) => wallet.chargeOnce('june'),
  'a call that has changed nothing so far': (wallet) => wallet.chargeIfUp(),
  'a call outside the turn': (wallet) => outsideTurn(() => wallet.chargeOnce('june')),
}

for (const kind of KINDS) {
  for (const [scripts, isDone] of [
    [REPEATING, false],
    [CORRECT, true],
  ] as const) {
    for (const [name, body] of Object.entries(scripts)) {
      const behaviour = isDone ? 'finishes after' : 'does not repeat its change of'
      t.test(`a retried ${kind} ${behaviour} ${name}`, async (t) => {
        await withMembers(1, async (members) => {
          const { begin, recover } = await openScene(members, kind)
          script = body
          await begin()
          await sleep(5_000)
          t.same(await recover(), [1, isDone])
        })
      })
    }
  }

  t.test(`a held ${kind} is reported by each owner until an operator retries it`, async (t) => {
    await withMembers(2, async (members) => {
      const { plans, key, begin, recover } = await openScene(members, kind)
      const [wallets] = await members.open('desks', Wallet)
      let runs = 0
      script = (_, key) => (runs++, wallets.get('desk').chargeThrough(key))
      const problems = () =>
        members.clusters[0].status().troubles.filter((one) => one.code !== 'ALONE')
      const code = kind === 'alarm' ? 'ALARMS_FAILING' : 'TASKS_STUCK'
      await begin()
      await sleep(200_000)
      t.equal(runs, 2)
      t.match(problems(), [{ code, effect: /is not retried, because it would repeat a change/ }])
      t.match((members.faults.at(-1)!.cause as Error).message, REFUSAL)
      await members.clusters[1].leave()
      t.same([await recover(), runs], [[1, false], 3])
      t.match(problems(), [{ code }])
      await plans.repair(key, { action: 'retry' })
      t.same([await recover(), problems()], [[2, true], []])
    })
  })

  t.test(`a retried ${kind} makes a change again whose commit has failed`, async (t) => {
    await withMembers(1, async (members) => {
      const { begin, recover } = await openScene(members, kind)
      members.intercept.commit = (real, _key, _etag, row) => {
        return isDown && row?.data.includes('"charges"')
          ? Promise.reject(new Error('down'))
          : real()
      }
      script = (wallet) => wallet.charge()
      await begin()
      await sleep(2_500)
      t.same(await recover(), [1, true])
    })
  })
}

t.test('a unit test shows that a retry would repeat a change', async (t) => {
  script = (wallet) => wallet.charge()
  for (const kind of KINDS) {
    const wallet = testEntity(Wallet, { name: 'wallets' })
    const plan = testEntity(Plan, { env: { wallets: wallet.entities } as never })
    const run = () => (kind === 'alarm' ? plan.runAlarm() : plan.runTask('job'))
    isDown = true
    await plan.stub.begin(kind)
    await t.rejects(run(), /the mail server is down/)
    isDown = false
    await t.rejects(run(), { message: REFUSAL })
    await t.rejects(run(), { message: REFUSAL })
    t.equal(wallet.state.charges, 1)
  }
})
