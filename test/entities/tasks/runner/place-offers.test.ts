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

/** Returns the messages of a runner whose place becomes free in a pause, before the next review. */
function messagesAfterPause(stateAtReview: string): string[] {
  const [pool, sent] = [new Pool(1), [] as string[]]
  let healthState = 'healthy'
  const offers = new PlaceOffers({
    budget: { isBlocked: () => false },
    pool,
    host: {
      now: () => 0,
      definition: { Class: Job, version: 0, timeoutMs: 1_000, canRunTask: () => true },
    },
    peers: { self: { id: 'runner', instance: 'a' } },
    hosts: { takesTasks: true },
    health: { healthStateOf: () => healthState, reserved: () => {}, hasStalled: () => false },
    cluster: {},
  } as never)
  const link = { peer: 'owner', send: ({ type, refusal }: any) => sent.push(refusal ?? type) }
  const running = pool.request()
  offers.want({ type: 'want', name: 'job', key: 'k', version: 0, startedAt: [0] }, link as never)
  healthState = 'paused'
  running.release()
  healthState = stateAtReview
  offers.review()
  return sent
}

t.test('a request survives a pause that ends before the next review', async (t) => {
  t.same(messagesAfterPause('healthy'), ['busy', 'offer'])
})

t.test('an owner learns of a pause that begins as a place becomes free', async (t) => {
  t.same(messagesAfterPause('paused'), ['busy', 'failing'])
})
