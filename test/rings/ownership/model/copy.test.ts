import t from 'tap'
import { type Copy, USE, prevails } from '../../../../lib/rings/ownership/model/copy.js'

const COPIES: Copy[] = [100, 200].flatMap((origin) =>
  [false, true].flatMap((isHeir) =>
    Object.values(USE).flatMap((use) =>
      [false, true].map((wasAway) => ({ origin, isHeir, use, wasAway })),
    ),
  ),
)
const PAIRS = COPIES.flatMap((one) => COPIES.map((other) => [one, other]))

t.test('two owners never reach different verdicts', async (t) => {
  const winnersOf = ([one, other]: Copy[]) => +prevails(one, other) + +prevails(other, one)
  const isTie = ([one, other]: Copy[]) => one.origin === other.origin && one.use === other.use
  t.same(
    PAIRS.filter((pair) => winnersOf(pair) !== (isTie(pair) ? 0 : 1)),
    [],
  )
})

const ORDERED = PAIRS.filter(([earlier, later]) => earlier.origin < later.origin)
const RULES: Record<string, [(earlier: Copy, later: Copy) => boolean, boolean]> = {
  'an unused copy never replaces an earlier one': [(_, later) => later.use === USE.none, false],
  'an heir never replaces a copy that was not away': [
    (earlier, later) => later.isHeir && !earlier.wasAway,
    false,
  ],
  'a used heir that was not away replaces a copy that was away': [
    (earlier, later) => later.isHeir && later.use > USE.none && !later.wasAway && earlier.wasAway,
    true,
  ],
  'if both copies were away and are used, the earlier copy remains': [
    (earlier, later) => earlier.wasAway && later.wasAway && earlier.use > USE.none,
    false,
  ],
  'a second founder never replaces a used copy': [
    (earlier, later) => !later.isHeir && earlier.use > USE.none,
    false,
  ],
  'the used copy of a second founder replaces an unused copy': [
    (earlier, later) => !later.isHeir && later.use > USE.none && earlier.use === USE.none,
    true,
  ],
}
for (const [title, [applies, laterWins]] of Object.entries(RULES)) {
  t.test(title, async (t) => {
    const pairs = ORDERED.filter(([earlier, later]) => applies(earlier, later))
    t.same(new Set(pairs.map(([earlier, later]) => prevails(later, earlier))), new Set([laterWins]))
  })
}
