import { Rng } from '../../../../lib/base/rng.js'
import { WallClock } from '../../../../lib/membership/core/time/wall-clock.js'
import {
  MemberDirectory,
  type MemberIndex,
} from '../../../../lib/membership/core/view/member-directory.js'
import { DenseMemberTable } from '../../../../lib/membership/core/view/dense-member-table.js'
import { ProbePairing } from '../../../../lib/membership/core/probing/probe-pairing.js'
import { ProbeOrder } from '../../../../lib/membership/core/view/probe-order.js'
import { ViewHash } from '../../../../lib/membership/core/view/view-hash.js'
import * as W from '../../../../lib/membership/core/view/status-word.js'
import t from 'tap'

const asIndex = (n: number): MemberIndex => n as MemberIndex

t.test(
  'members with the same membership list compute the same pairs, regardless of their indexes',
  async (t) => {
    const PERIOD_MS = 500
    /**
     * Creates the probe pairing for member `self` in a cluster of `n` members. Each member has
     * discovered the others in a different order.
     */
    const pairingOf = (n: number, self: number) => {
      const directory = new MemberDirectory()
      const table = new DenseMemberTable(100, directory)
      for (let i = 0; i < n; i++) {
        const member = directory.enterId(`m-${(i + self) % n}`)
        table.add(member)
        table.setWord(member, W.wordOf(5, W.ALIVE))
      }
      const view = new ViewHash()
      view.low = n
      const clock = new WallClock(1_000.25)
      const deps = { table, directory, view, clock, self: directory.findId(`m-${self}`) }
      const pairing = new ProbePairing(deps, PERIOD_MS)
      return { pairing, view, clock, partner: () => Number(directory.id(pairing.partner).slice(2)) }
    }
    for (const n of [3, 4, 5, 8, 33]) {
      const meetings = Array.from({ length: n }, (_, self) => {
        const { pairing, partner } = pairingOf(n, self)
        return Array.from({ length: 4 * n }, () => {
          pairing.next(pairing.at, n)
          return { at: pairing.at, partner: partner(), isOurs: pairing.isOurTurn }
        })
      })
      const isMutual = meetings.every((own, self) => {
        return own.slice(0, 3 * n).every(({ at, partner, isOurs }) => {
          const there = meetings[partner].find((other) => other.at === at)
          return there?.partner === self && there.isOurs !== isOurs
        })
      })
      t.ok(isMutual, `with ${n} members, both partners agree on who pings whom, and when`)
      const meetsAll = meetings.every((own) => {
        return own.slice(0, 3 * n).every((_, from) => {
          return new Set(own.slice(from, from + n - 1).map(({ partner }) => partner)).size === n - 1
        })
      })
      t.ok(meetsAll, 'each member meets all others before any pair repeats')
      const waits = meetings.flatMap((own) => own.slice(1).map(({ at }, i) => at - own[i].at))
      t.ok(Math.max(...waits) <= 2 * PERIOD_MS)
    }

    const { pairing, view, clock } = pairingOf(8, 0)
    pairing.next(0, 8)
    clock.set(1_000, 5)
    pairing.next(1_000, 8)
    t.ok(
      pairing.at > 1_000 && pairing.at <= 2_000,
      'the schedule restarts when the clock is set back',
    )
    for (view.low = 20; view.low < 30; view.low++) pairing.next(pairing.at, 8)
    t.ok(pairing.at < 10_000, 'the schedule restarts when the view changes')
  },
)

t.test(
  'a preferred member is returned once per pass, and all other members are still visited',
  async (t) => {
    const directory = new MemberDirectory()
    const table = new DenseMemberTable(1_000, directory)
    for (let i = 0; i < 100; i++) {
      table.add(directory.enterId(`m-${i}`))
      table.setWord(asIndex(i), W.wordOf(5, W.ALIVE))
    }
    const turns = new ProbeOrder(table, asIndex(0), new Rng(9), true)
    for (let pass = 0; pass < 3; pass++) {
      const wishes = Array.from({ length: 99 }, (_, i) => asIndex(i % 3 === 0 ? 7 : i))
      const served = wishes.map((wish) => turns.next(wish))
      t.equal(served[0], 7)
      t.equal(new Set(served).size, 99)
    }
  },
)
