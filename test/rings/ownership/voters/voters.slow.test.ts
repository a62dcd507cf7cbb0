import { ClaimTable } from '../../../../lib/rings/ownership/model/claim-table.js'
import t from 'tap'
import { VoterConfig } from '../../../../lib/rings/ownership/voters/voter-config.js'
import type { RingMessage, VoterMemory } from '../../../../lib/rings/ownership/index.js'
import { OwnershipTermGenerator } from '../../../../lib/rings/ownership/model/term.js'
import { rounds } from '../../../support/rounds.js'
import { deaf } from '../helpers.js'

const STEP_MS = 10

/**
 * Simulates members that concurrently request different voter sets. Their machines lose power, and
 * the network drops, delays and duplicates messages. Disk writes take time, so a message that
 * depends on a write is delayed. A power failure discards unfinished writes.
 */
class Storm {
  /**
   * Maps each epoch to the voters that were chosen for the next epoch. The value comes from the
   * first member that learns of the decision.
   */
  readonly decided = new Map<number, string>()
  violation: string | undefined
  private now = 0
  private readonly ids = ['a', 'b', 'c', 'd', 'e']
  private readonly members = new Map<string, VoterConfig>()
  private readonly clocks = new Map<string, OwnershipTermGenerator>()
  private readonly disks = new Map<string, VoterMemory>()
  private readonly lives = new Map<string, number>()
  private due: { at: number; act: () => void }[] = []
  private state: number

  constructor(seed: number) {
    this.state = seed * 2_654_435_761
    for (const id of this.ids) this.start(id)
  }

  pass(ms: number): void {
    for (const endAt = this.now + ms; this.now < endAt; this.now += STEP_MS) {
      for (const [id, member] of this.members) {
        if (this.below(40) === 0) this.start(id)
        if (this.below(40) === 0) member.want(this.ids.filter(() => this.below(2) === 0))
      }
      for (const clock of this.clocks.values()) clock.tick(this.now)
      for (const member of this.members.values()) member.round(this.now)
      const now = this.due.filter(({ at }) => at <= this.now).toSorted((a, b) => a.at - b.at)
      this.due = this.due.filter(({ at }) => at > this.now)
      for (const { act } of now) act()
      for (const [id, { voters }] of this.members) this.check(id, voters)
    }
  }

  private check(id: string, { epoch, ids, next }: VoterMemory['voters']): void {
    const now = `${ids.toSorted()} → ${next.toSorted()}`
    const before = this.decided.get(epoch) ?? now
    this.decided.set(epoch, before)
    if (now !== before) this.violation ??= `epoch ${epoch}: ${before}; but for ${id}: ${now}`
  }

  /** Starts a member, or restarts it after a power failure. */
  private start(id: string): void {
    const life = (this.lives.get(id) ?? 0) + 1
    this.lives.set(id, life)
    let memory = this.disks.get(id)
    const send = (to: string, message: RingMessage): void => {
      for (let copies = this.below(4) === 0 ? this.below(3) : 1; copies > 0; copies--) {
        const act = (): void => {
          this.members.get(to)?.receive(this.now, id, message as never)
        }
        this.due.push({ at: this.now + this.below(this.below(3) === 0 ? 300 : 20), act })
      }
    }
    const sendAfterPersist = (to: string, message: RingMessage): void => {
      const written = memory
      const act = (): void => {
        if (this.lives.get(id) !== life) return
        if (written !== undefined) this.disks.set(id, written)
        send(to, message)
      }
      this.due.push({ at: this.now + STEP_MS, act })
    }
    const persist = (now: VoterMemory): void => void (memory = now)
    const random = (): number => this.below(2 ** 32)
    const host = { ...deaf, send, sendAfterPersist, persist, random }
    const options = { voters: ['a', 'b', 'c'], takeAfterMs: 50, intervalMs: STEP_MS }
    const clock = new OwnershipTermGenerator(id, () => 1e6 + this.now, this.now)
    this.clocks.set(id, clock)
    const parts = { id, claims: new ClaimTable(16), options, host, clock }
    this.members.set(id, new VoterConfig(parts, memory))
  }

  private below(bound: number): number {
    this.state = (Math.imul(this.state ^ (this.state >>> 15), 0x2c1b3c6d) + 0x9e3779b9) >>> 0
    const mixed = Math.imul(this.state ^ (this.state >>> 13), 0x297a2d39)
    return Math.floor((((mixed ^ (mixed >>> 16)) >>> 0) / 2 ** 32) * bound)
  }
}

t.test('members agree on the voters of every epoch despite power failures', async (t) => {
  const found: string[] = []
  let changes = 0
  for (let seed = 1; seed <= rounds(1_000, 100); seed++) {
    const storm = new Storm(seed)
    storm.pass(3_000)
    if (storm.violation !== undefined) found.push(`seed ${seed}: ${storm.violation}`)
    changes += storm.decided.size
  }
  t.same(found, [])
  t.comment(`${changes} epochs`)
  t.ok(changes > 8 * rounds(1_000, 100), 'the runs include voter changes')
})
