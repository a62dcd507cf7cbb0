import t from 'tap'
import { Entity, EntityTask } from '../../../../lib/entities/index.js'
import { PlaceOffers } from '../../../../lib/entities/tasks/runner/place-offers.js'
import { Pool } from '../../../../lib/entities/work/pool.js'

class Job extends Entity {
  state = {}
  job = new EntityTask(
    this,
    'job',
    async () => {},
    () => {},
    { runOn: 'any' },
  )
}

/** Returns a runner with one place, which has become free after an owner's request and after `change`. */
function runnerAfter(change: object) {
  const [pool, sent] = [new Pool(1), [] as string[]]
  const state = { health: 'healthy', isBlocked: false }
  const offers = new PlaceOffers({
    budget: { isBlocked: () => state.isBlocked },
    pool,
    host: {
      now: () => 0,
      definition: { Class: Job, version: 0, timeoutMs: 1_000, canRunTask: () => true },
    },
    peers: { self: { id: 'runner', instance: 'a' } },
    hosts: { takesTasks: true },
    health: { healthStateOf: () => state.health, reserved: () => {}, hasStalled: () => false },
    cluster: {},
  } as never)
  const link = { peer: 'owner', send: ({ type, refusal }: any) => sent.push(refusal ?? type) }
  const running = pool.request()
  offers.want({ type: 'want', name: 'job', key: 'k', version: 0, startedAt: [0] }, link as never)
  Object.assign(state, change)
  running.release()
  return { offers, state, sent }
}

/** Returns the messages of a runner whose place becomes free in a pause, before the next review. */
function messagesAfterPause(stateAtReview: string): string[] {
  const { offers, state, sent } = runnerAfter({ health: 'paused' })
  state.health = stateAtReview
  offers.review()
  return sent
}

t.test('a request survives a pause that ends before the next review', async (t) => {
  t.same(messagesAfterPause('healthy'), ['busy', 'offer'])
})

t.test('an owner learns of a pause that begins as a place becomes free', async (t) => {
  t.same(messagesAfterPause('paused'), ['busy', 'failing'])
})

t.test('a runner that lacks memory sends nothing until it can offer a place', async (t) => {
  const { offers, state, sent } = runnerAfter({ isBlocked: true })
  offers.review()
  t.same(sent, ['busy'])
  state.isBlocked = false
  offers.review()
  t.same(sent, ['busy', 'offer'])
})
