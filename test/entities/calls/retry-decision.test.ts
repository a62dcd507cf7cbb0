import t from 'tap'
import { FLAG, type Retry } from '../../../lib/entities/calls/call.js'
import { decodeOutcome, encodeOutcome } from '../../../lib/entities/calls/call-codec.js'
import {
  type Cause,
  combine,
  decide,
  decodeRetry,
  flagsAfter,
  hadNoEffect,
  mayFail,
  mayFollowFailover,
  paceOf,
} from '../../../lib/entities/calls/retry-decision.js'

const ROLES = ['outermost', 'nested', 'message', 'follower'] as const
const EFFECTS = ['none', 'undone', 'external', 'unknown'] as const

/** The fields that express each cause, the action for each role, and the pace unless the method may have run. */
const TABLE: Record<Cause, [Omit<Retry, 'retry'>, string]> = {
  crashed: [{ hasCrashed: true }, 'fail fail fail fail brief'],
  interrupted: [{ isInterrupted: true }, 'backOff backOff backOff fail brief'],
  clockBehind: [{ startedAt: 1 }, 'backOff fail fail fail brief'],
  storeFull: [{ isFull: true, isLasting: true }, 'backOff fail fail fail lasting'],
  storeCommitting: [{ isFull: true }, 'backOff backOff backOff fail brief'],
  keyFull: [
    { isBusy: true, isQueued: true, isLasting: true },
    'hold backOff backOff fail overload',
  ],
  keyBusy: [{ isBusy: true, isQueued: true }, 'hold backOff backOff fail brief'],
  ownerFull: [{ isBusy: true, isLasting: true }, 'backOff backOff backOff fail overload'],
  ownerBusy: [{ isBusy: true }, 'backOff backOff backOff fail brief'],
  unavailable: [{ isLasting: true }, 'backOff backOff backOff fail lasting'],
  moved: [{ owner: 'other' }, 'redirect redirect redirect fail brief'],
  transient: [{ owner: 'target' }, 'backOff backOff backOff fail brief'],
}
const CAUSES = Object.keys(TABLE) as Cause[]
const REFUSALS = CAUSES.flatMap((cause) => EFFECTS.map((effect) => ({ cause, effect })))
const CALLS = Array.from({ length: 2 * FLAG.cleanUp }, (_, flags) => [
  { flags, chain: [] },
  { flags, chain: ['outer'] },
]).flat()

t.test('each cause has one action for each role, and one pace', async (t) => {
  for (const cause of CAUSES) {
    const [fields, expected] = TABLE[cause]
    const retry = { retry: '', ...fields }
    // Only a caller itself creates an interruption.
    const received = retry.isInterrupted ? retry : decodeOutcome(encodeOutcome(1, retry))!.outcome
    const refusal = decodeRetry(received as Retry, 'target')
    const actions = ROLES.map((role) => decide(refusal.cause, role))
    t.same([refusal.cause, [...actions, paceOf(refusal)].join(' ')], [cause, expected], cause)
  }
})

t.test('the effect is the strongest that the fields permit', async (t) => {
  const effects = Array.from({ length: 8 }, (_, bits) => {
    const [isFull, hasWaited, mayHaveRun] = [1, 2, 4].map((bit) => (bits & bit) !== 0)
    return decodeRetry({ retry: '', isFull, hasWaited, mayHaveRun }).effect
  })
  t.same(effects, ['none', 'undone', 'external', 'external', ...Array(4).fill('unknown')])
  for (const [at, one] of EFFECTS.entries()) {
    const expected = EFFECTS.map((_, other) => EFFECTS[Math.max(at, other)])
    t.same(
      EFFECTS.map((other) => combine(one, other)),
      expected,
    )
  }
})

t.test(
  'a method that may have changed something without an outcome is repeated slowly',
  async (t) => {
    const isSlow = REFUSALS.filter((refusal) => paceOf(refusal) === 'rerun')
    t.same(
      isSlow,
      REFUSALS.filter(
        ({ cause, effect }) => ['external', 'unknown'].includes(effect) && cause !== 'interrupted',
      ),
    )
  },
)

t.test('a call that may have run is never harmless again', async (t) => {
  const harmless = EFFECTS.filter((effect) => hadNoEffect({ flags: 0 }, effect))
  t.same(harmless, ['none', 'undone'])
  const wrong = CALLS.flatMap((call) => {
    return REFUSALS.filter((refusal) => {
      const flags = flagsAfter(call, refusal)
      if (refusal.effect !== 'unknown') return flags !== call.flags
      return hadNoEffect({ flags }, 'none') || !(flags & FLAG.inDoubt)
    })
  })
  t.same(wrong, [])
})

t.test(
  'a call in doubt may fail only if a nearly full store has rolled back each attempt',
  async (t) => {
    const wrong = CALLS.flatMap((call) => {
      return CAUSES.filter((cause) => {
        const flags = flagsAfter(call, { cause, effect: 'unknown' })
        const expected = cause === 'storeCommitting' && call.chain.length === 0 && mayFail(call)
        return mayFail({ ...call, flags }) !== expected
      })
    })
    t.same(wrong, [])
    const { repeated, message, mayFail: allowed } = FLAG
    const verdicts = [0, repeated, repeated | allowed, message].map((flags) => {
      return mayFail({ flags, chain: [] })
    })
    t.same(verdicts, [true, false, true, false])
  },
)

t.test('floors survive only the causes that rule out a failover', async (t) => {
  const causes = CAUSES.filter((cause) => mayFollowFailover({ cause, effect: 'none' }))
  t.same(causes, ['unavailable'])
  t.ok(CAUSES.every((cause) => mayFollowFailover({ cause, effect: 'unknown' })))
})
