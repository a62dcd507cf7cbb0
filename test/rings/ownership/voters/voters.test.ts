import { ClaimTable } from '../../../../lib/rings/ownership/model/claim-table.js'
import t from 'tap'
import { VoterConfig } from '../../../../lib/rings/ownership/voters/voter-config.js'
import type { RingMessage, VoterMemory } from '../../../../lib/rings/ownership/index.js'
import { OwnershipTermGenerator } from '../../../../lib/rings/ownership/model/term.js'
import { deaf } from '../helpers.js'

// These tests change the set of voters on a network that either delivers a message immediately or
// drops it.

const TAKE_MS = 300
const STEP_MS = 10

class Meeting {
  readonly members = new Map<string, VoterConfig>()
  readonly memories = new Map<string, VoterMemory>()
  readonly away = new Set<string>()
  now = 0
  private readonly letters: { from: string; to: string; message: RingMessage }[] = []
  private readonly voters: readonly string[]

  constructor(ids: readonly string[], voters: readonly string[]) {
    this.voters = voters
    for (const id of ids) this.start(id)
  }

  /** Starts a member, or restarts it with its persisted state. */
  start(id: string): void {
    const send = (to: string, message: RingMessage): void => {
      this.letters.push({ from: id, to, message })
    }
    const persist = (memory: VoterMemory): void => void this.memories.set(id, memory)
    const host = { ...deaf, send, sendAfterPersist: send, persist, random: () => this.now * 7_919 }
    const options = { voters: this.voters, takeAfterMs: TAKE_MS, intervalMs: STEP_MS }
    const clock = new OwnershipTermGenerator(id, () => 1e6 + this.now, 0)
    const memory = this.memories.get(id)
    this.members.set(
      id,
      new VoterConfig({ id, claims: new ClaimTable(16), options, host, clock }, memory),
    )
  }

  pass(ms: number): void {
    for (const endAt = this.now + ms; this.now < endAt; this.now += STEP_MS) {
      for (const [id, one] of this.members) if (!this.away.has(id)) one.round(this.now)
      for (let one = this.letters.shift(); one; one = this.letters.shift()) {
        const { from, to, message } = one
        if (this.away.has(from) || this.away.has(to)) continue
        this.members.get(to)?.receive(this.now, from, message as never)
      }
    }
  }

  /** The distinct voter configurations that the members currently have. */
  get known(): Set<string> {
    return new Set([...this.members.values()].map(({ voters: { ids } }) => String(ids)))
  }
}

t.test(
  'the old and new voters decide jointly during a change, and then the new voters decide alone',
  async (t) => {
    const all = new Meeting(['a', 'b', 'c', 'd'], ['a', 'b', 'c'])
    const wish = ['a', 'b', 'd']
    const a = all.members.get('a')!
    a.want(wish)
    all.pass(TAKE_MS / 2)
    t.same(a.votersOf(3), [['a', 'b', 'c'], wish])
    // A member that restarts during the change resumes its role.
    all.start('b')
    all.pass(2 * TAKE_MS)
    t.same(a.votersOf(3), [wish])
    t.same(all.known, new Set(['a,b,d']))
    t.notOk(a.wants(wish))
  },
)

t.test('two concurrent voter changes are applied one after the other', async (t) => {
  const all = new Meeting(['a', 'b', 'c', 'd', 'e'], ['a', 'b', 'c'])
  const wishes = new Map([
    ['a', ['a', 'b', 'd']],
    ['b', ['a', 'b', 'e']],
  ])
  for (const [id, wish] of wishes) all.members.get(id)!.want(wish)
  all.pass(6 * TAKE_MS)
  for (const [id, wish] of wishes) t.notOk(all.members.get(id)!.wants(wish), id)
  t.same(all.members.get('a')!.voters, all.members.get('b')!.voters)
})

t.test('a completed voter change is not repeated after another change replaces it', async (t) => {
  const all = new Meeting(['a'], ['a'])
  const a = all.members.get('a')!
  const wish = ['a', 'b']
  a.want(wish)
  const news = { kind: 'voters', asks: false, seen: 0n, isPersisted: true } as const
  a.receive(0, 'b', { ...news, epoch: 3, ids: ['b', 'a'], next: ['c'] })
  t.notOk(a.wants(wish))
})

t.test(
  'a proposal that a majority has accepted wins, even if another member completes the change',
  async (t) => {
    const all = new Meeting(['a', 'b', 'c', 'd', 'e'], ['a', 'b', 'c'])
    const voters = { epoch: 0, ids: ['a', 'b', 'c'], next: [] }
    const accepted = { ballot: 5n, next: ['a', 'b', 'd'] }
    for (const id of ['b', 'c']) {
      all.memories.set(id, { voters, ceiling: 0n, promised: 5n, accepted })
      all.start(id)
    }
    const seen: string[] = []
    const c = all.members.get('c')!
    c.want(['a', 'b', 'e'])
    for (let i = 0; i < 200; i++) {
      all.pass(STEP_MS)
      seen.push(String(c.voters.ids))
    }
    t.same([...new Set(seen)], ['a,b,c', 'a,b,d', 'a,b,e'])
  },
)

t.test('a voter change is rolled back if the new voters are unreachable', async (t) => {
  const all = new Meeting(['a', 'b', 'c'], ['a', 'b', 'c'])
  const voters = { epoch: 0, ids: ['a', 'b', 'c'], next: [] }
  const accepted = { ballot: 5n, next: ['d'] }
  for (const id of ['a', 'b', 'c']) {
    all.memories.set(id, { voters, ceiling: 0n, promised: 5n, accepted })
    all.start(id)
  }
  const wish = ['a', 'b']
  all.members.get('a')!.want(wish)
  all.pass(6 * TAKE_MS)
  t.same(all.members.get('a')!.voters, { epoch: 4, ids: wish, next: [] })
})

t.test(
  'the voters do not change without a majority of both the old and the new voters',
  async (t) => {
    const all = new Meeting(['a', 'b', 'c', 'd', 'e'], ['a', 'b', 'c'])
    const a = all.members.get('a')!
    all.away.add('b').add('c')
    a.want(['a', 'd', 'e'])
    all.pass(3 * TAKE_MS)
    t.same(a.voters, { epoch: 0, ids: ['a', 'b', 'c'], next: [] })
    // The new voters have already responded to a ballot. Keep them unreachable until that ballot
    // has expired.
    all.away.add('d').add('e')
    all.pass(TAKE_MS)
    all.away.delete('b')
    all.away.delete('c')
    all.pass(3 * TAKE_MS)
    t.equal(a.voters.epoch, 0, 'the change does not start without the new voters')
    all.away.clear()
    all.pass(3 * TAKE_MS)
    t.same(all.known, new Set(['a,d,e']))
  },
)

t.test(
  'with many voters, nearly all must acknowledge a change because each slot has only a few',
  async (t) => {
    const ids = Array.from({ length: 25 }, (_, i) => `m${i}`)
    const all = new Meeting([...ids, 'new'], ids)
    const first = all.members.get('m0')!
    for (let i = 20; i < 25; i++) all.away.add(`m${i}`)
    first.want([...ids.slice(1), 'new'])
    all.pass(4 * TAKE_MS)
    t.equal(
      first.voters.epoch,
      1,
      'the change waits while five uninformed voters could support another owner',
    )
    t.equal(first.votersOf(0)[0].length, 5)
    all.away.clear()
    all.pass(12 * TAKE_MS)
    t.equal(first.voters.epoch % 2, 0)
    t.ok(first.voters.ids.includes('new'))
  },
)

t.test('lease renewals do not wait for a higher ceiling to be persisted', async (t) => {
  let hasPendingWrite = false
  const host = {
    ...deaf,
    persist: () => (hasPendingWrite = true),
    hasPendingWrite: () => hasPendingWrite,
  }
  const options = { voters: ['a'], takeAfterMs: TAKE_MS, intervalMs: STEP_MS }
  const clock = new OwnershipTermGenerator('a', () => 1e6, 0)
  const parts = { id: 'a', claims: new ClaimTable(16), options, host, clock }
  const voter = new VoterConfig(parts)
  t.notOk(voter.prepare(5n), 'the first promise waits until it has been persisted')
  t.notOk(voter.prepare(5n), 'the promise keeps waiting while the write is pending')
  hasPendingWrite = false
  t.ok(voter.prepare(5n))
  t.notOk(voter.prepare(2n ** 62n), 'a promise above the ceiling also waits')
  t.ok(voter.prepare(5n))
  hasPendingWrite = false
  t.ok(voter.prepare(2n ** 62n))
})

t.test('a vote is persisted before it is sent, and still counts after a restart', async (t) => {
  const voters = { epoch: 0, ids: ['a', 'b', 'c'], next: [] }
  const accepted = { ballot: 5n, next: ['a'] }
  const memory = { voters, ceiling: 0n, promised: 7n, accepted }
  const kept: RingMessage[] = []
  const sendAfterPersist = (_to: string, message: RingMessage): void => void kept.push(message)
  const host = {
    ...deaf,
    send: () => t.fail('the vote was sent before it was persisted'),
    sendAfterPersist,
  }
  const options = { voters: ['a'], takeAfterMs: TAKE_MS, intervalMs: STEP_MS }
  const clock = new OwnershipTermGenerator('a', () => 1e6, 0)
  const parts = { id: 'a', claims: new ClaimTable(16), options, host, clock }
  const voter = new VoterConfig(parts, memory)
  const propose = { kind: 'propose', epoch: 0, next: ['b'] } as const
  const vote = { kind: 'vote', epoch: 0, isPersisted: true }
  voter.receive(0, 'b', { ...propose, ballot: 6n })
  t.same(
    kept.pop(),
    { ...vote, ballot: 7n, accepted },
    'a lower ballot is answered with the ballot that was promised earlier',
  )
  voter.receive(0, 'b', { ...propose, ballot: 8n })
  t.same(kept.pop(), { ...vote, ballot: 8n, accepted: { ballot: 8n, next: ['b'] } })
})
