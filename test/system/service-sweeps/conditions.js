// The restriction that both sweeps share. It quotes the manual, and conditions.test.ts checks the quote.

/** A plan with this conflict is played again, with members that start one after another. */
export const START_CONFLICT = {
  quote:
    'In `available` mode, two of them can still claim the same slot while they open the ring, which is rare',
  appliesTo: ({ mode, startGapMs }) => mode === 'available' && startGapMs === 0,
  startGapMs: 1_100,
}
