/**
 * The differences from the previous release that are intended. Keep each entry as narrow as its reason.
 *
 * @type {readonly IntendedDifference[]}
 *
 * @typedef IntendedDifference
 * @property {RegExp} figures Matches the names of the figures, such as "bytes sent".
 * @property {string} reason
 * @property {(program: object) => boolean} appliesTo
 * @property {(program: object, previous: number) => number} increase The amount by which each figure is
 * expected to be worse. `previous` is the figure of the release.
 */
export const INTENDED_DIFFERENCES = [
  {
    figures: /^failed (in total|\w+ (UNOWNED|DEADLINE))$/,
    reason:
      'The requests for the slots of a silent owner of carried state fail instead of losing that state.',
    appliesTo: waitsForSilentOwner,
    increase: () => 350,
  },
  {
    figures: /^done /,
    reason: 'The requests that fail during the wait for a silent owner are not done.',
    appliesTo: waitsForSilentOwner,
    increase: (_program, previous) => 0.2 * previous,
  },
  {
    figures: /^longest /,
    reason: 'A request waits for a silent owner until its timeout.',
    appliesTo: waitsForSilentOwner,
    increase: () => 5_000,
  },
  {
    figures: /^bytes sent$/,
    reason: 'A request is retried, at growing intervals, during its wait for a silent owner.',
    appliesTo: waitsForSilentOwner,
    increase: (_program, previous) => 2 * previous,
  },
]

function waitsForSilentOwner({ usesCarry, event }) {
  return usesCarry === true && event === 'partition'
}
