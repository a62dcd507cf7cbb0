import t from 'tap'
import type { Member } from '../../../../lib/cluster/members/member.js'
import { readRules } from '../../../../lib/cluster/members/ring-rules-codec.js'
import {
  NO_TRAITS,
  type RingPart,
  decodeTraits,
  encodeTraits,
} from '../../../../lib/cluster/members/traits.js'
import {
  type Announcement,
  type RingConfig,
  configOf,
  findEarlierConfig,
  findEffectiveRules,
  isGenerationDue,
  mismatchError,
  otherParticipants,
} from '../../../../lib/cluster/rings/options/rule-negotiation.js'
import {
  RING_OPTION_SPECS,
  ringSettings,
  rulesOf,
  applyRules,
} from '../../../../lib/cluster/rings/options/ring-settings.js'
import type { ClusterRingOptions } from '../../../../lib/index.js'

// Tests the options that all members of a ring must agree on. The tests cover how these options are
// encoded, and which members stay in the ring when their options differ.

const voters = ['a', 'b', 'c']
const leases = { acquire: () => Promise.reject(new Error('down')) }

/**
 * Each case lists the ring options, the text that a member sends for those options, the
 * hash of the ring's name on the wire, and the binary encoding of the options.
 */
const FIXED: [ClusterRingOptions, text: string, hash: string, data: string][] = [
  [{}, 'slots 1024', '8528abe5', ''],
  [{ slots: 64, replicas: 2 }, 'slots 64, replicas 2', 'a793ffa5', '10401802'],
  [
    { loadBound: Infinity, generation: 3 },
    'generation 3, slots 1024, loadBound Infinity',
    '55a47de7',
    '080321000000000000f07f',
  ],
  [{ placement: 'vnodes' }, 'slots 1024, vnodes 100', 'c84c5c31', '2864'],
  [
    { placement: 'vnodes', points: 7, stopAfterMs: 300.5, suspectOwns: false, role: 'a, role ü' },
    'slots 1024, vnodes 7, stopAfterMs 300.5, not suspects, role a, role ü',
    'b12f2226',
    '2807390000000000c872404801520a612c20726f6c6520c3bc',
  ],
  [{ mode: 'majority', voters }, 'slots 1024, majority 2000 3000', 'a033bec', '3001'],
  [
    { mode: 'majority', voters, stopAfterMs: 500, takeAfterMs: 900 },
    'slots 1024, majority 500 900',
    'de1f310c',
    '3001390000000000407f40410000000000208c40',
  ],
  [
    { mode: 'lease', leases, takeAfterMs: 2_500 },
    'slots 1024, lease 2000 2500',
    '51982cd3',
    '300241000000000088a340',
  ],
]

const configWith = (options: ClusterRingOptions): RingConfig => {
  return configOf('jobs', ringSettings('jobs', options))
}

/** Builds the ring entry that a member of the current release publishes. */
const today = (options: ClusterRingOptions): RingPart => {
  const { rules, rulesData, voters } = configWith(options)
  return { name: 'jobs', rules, rulesData, voters, since: 1, leaving: false, next: '' }
}

/** Builds the ring entry of a member that sends only text. */
const first = (rules: string, next = ''): RingPart => {
  return { name: 'jobs', rules, voters: '', since: 1, leaving: false, next }
}

/**
 * Encodes and decodes these ring entries, and returns the announcements that a peer would receive.
 */
function announced(parts: readonly RingPart[]): Announcement[] {
  const all = parts.map((part, i) => {
    const traits = decodeTraits(encodeTraits({ ...NO_TRAITS, rings: [part] }))
    return { ...traits, id: 'abcdef'[i], state: 'alive', isSelf: false } as unknown as Member
  })
  return otherParticipants({ all: () => all }, 'jobs')
}

/**
 * Returns the id of the member whose rules override those of the first member, or undefined if
 * there is none.
 */
function overruledBy(...parts: readonly RingPart[]): string | undefined {
  const [own, ...others] = announced(parts)
  return findEffectiveRules(own, others).other?.member.id
}

t.test('rules are sent both as text and in binary', async (t) => {
  for (const [options, text, hash, data] of FIXED) {
    const { rules, rulesData, wireName } = configWith(options)
    t.same([rules, wireName, rulesData], [text, `jobs#${hash}`, data])
  }
})

t.test('rules can be decoded from binary', async (t) => {
  for (const [options, , , data] of FIXED) {
    const settings = ringSettings('jobs', options)
    const rules = rulesOf(settings)
    t.same(readRules(data), {
      key: data,
      generation: rules.generation,
      mode: rules.mode,
      rules,
    })
    const given = ringSettings('jobs', { ...options, replicas: 8, loadBound: 9, drainMs: 5 })
    t.same(applyRules('jobs', rules, given), { ...settings, drainMs: 5, isDrainMsSet: true })
  }
})

t.test(
  'an omitted rule takes the default of the wire format, not that of the release',
  async (t) => {
    const usual = {
      generation: 0,
      slots: 1_024,
      replicas: 1,
      loadBound: 1.25,
      vnodes: 0,
      mode: 'available',
      stopAfterMs: 2_000,
      takeAfterMs: 0,
      suspectOwns: true,
      role: '',
    }
    t.same(readRules('').rules, usual)
    t.equal(readRules('3001').rules?.takeAfterMs, 3_000)
  },
)

t.test('the rules of a default ring take 2 bytes of member metadata', async (t) => {
  const bytesOf = (part: RingPart): number => encodeTraits({ ...NO_TRAITS, rings: [part] }).length
  t.equal(bytesOf(today({})) - bytesOf(first('slots 1024')), 2)
  t.equal(
    bytesOf(today({ mode: 'majority', voters })) -
      bytesOf({ ...today({ mode: 'majority', voters }), rulesData: undefined }),
    4,
  )
})

t.test(
  'rules with a field from a later release never match, even if their text does',
  async (t) => {
    const later = [
      // The cases are an unknown field, an unknown mode, and malformed bytes.
      '980601',
      '3007',
      'ff',
    ]
    for (const rulesData of later) {
      const odd = { ...first('slots 1024'), rulesData }
      t.equal(readRules(rulesData).rules, undefined)
      t.equal(
        overruledBy(today({}), odd, odd),
        'b',
        'two members with later rules overrule one member',
      )
      t.equal(overruledBy(today({}), today({}), odd), undefined)
      const [own, other] = announced([today({}), odd])
      t.equal(
        findEffectiveRules(own, [other]).holds(other),
        false,
        'a member with later rules does not take part in the ring',
      )
      t.throws(() => findEarlierConfig('jobs', configWith({ generation: 1 }), [other]), {
        code: 'RING_MISMATCH',
        message: /has the options \(generation 1, slots 1024\) here/,
      })
      t.match(mismatchError('jobs', 'slots 1024', other), {
        message: /the option that differs is not supported by every gyre release\);/,
      })
    }
    // The generation is still readable when other fields are unknown.
    t.equal(overruledBy(today({}), { ...first('slots 1024'), rulesData: '0801980601' }), 'b')
    t.equal(
      overruledBy(today({ generation: 2 }), { ...first('slots 1024'), rulesData: '0801980601' }),
      undefined,
    )
    const given = ringSettings('jobs', {})
    for (const wrong of [{ slots: 5 }, { mode: 'majority' }, { mode: 'lease' }] as const) {
      t.equal(applyRules('jobs', { ...rulesOf(given), ...wrong }, given), undefined)
    }
  },
)

t.test('a generation is due once all members are ready, or one has switched', async (t) => {
  const next = configWith({ slots: 256, generation: 1 })
  const old = today({ slots: 64 })
  const ready = { ...old, next: next.rules, nextData: next.rulesData }
  t.equal(findEarlierConfig('jobs', next, announced([old]))?.rules, 'slots 64')
  t.equal(isGenerationDue(next, announced([ready, old])), false)
  t.equal(isGenerationDue(next, announced([ready, ready])), true)
  t.equal(isGenerationDue(next, announced([old, today({ slots: 256, generation: 1 })])), true)
})

t.test('the rules of a later generation win, followed by those of the majority', async (t) => {
  const [old, odd] = [today({ slots: 64 }), today({ slots: 128 })]
  const newer = today({ slots: 64, generation: 2 })
  t.equal(overruledBy(newer, old, old), undefined)
  t.equal(overruledBy(old, old, newer), 'c')
  t.equal(overruledBy(old, old, odd), undefined)
  t.equal(overruledBy(odd, old, old), 'b')
})

t.test('a role whose name looks like a mode is not mistaken for one', async (t) => {
  const [one, other] = [voters, ['x']].map((ids) => today({ mode: 'majority', voters: ids }))
  t.equal(overruledBy(one, other, other), 'b', 'the initial voters are compared')
  const bystander = today({ role: 'majority' })
  t.equal(overruledBy(one, other, other, bystander), 'b')
  t.equal(
    overruledBy(one, other, other, { ...one, voters: '' }),
    undefined,
    'the voters are not compared once they have been changed',
  )
})

t.test("a new local option keeps its value under another member's rules", async (t) => {
  const specs = RING_OPTION_SPECS as Record<string, unknown>
  specs.sendingMax = { range: [1, 64], whole: true, default: 8 }
  t.teardown(() => void delete specs.sendingMax)
  const local = { sendingMax: 2, balance: true, slowestMs: 20_000, hangMs: 500, minorityWaitMs: 9 }
  const given = ringSettings('jobs', { ...local, slots: 64, role: 'big', generation: 1 })
  const earlier = rulesOf(ringSettings('jobs', { slots: 16 }))
  t.strictSame(applyRules('jobs', earlier, given), ringSettings('jobs', { ...local, slots: 16 }))
})
