/**
 * The differences from the previous release that are intended. Keep each entry as narrow as its
 * reason, and empty the list after a release.
 *
 * @type {readonly IntendedDifference[]}
 *
 * @typedef IntendedDifference
 * @property {string} release The release with which the difference appears.
 * @property {string} reason
 * @property {string} upgradeNote A quotation from docs/operations/upgrading.md that tells users.
 * @property {RegExp} figures
 * @property {(program: object) => boolean} appliesTo
 */
export const INTENDED_DIFFERENCES = [
  {
    release: '2b62722',
    reason:
      'A method that has made a nested call is not repeated, so its call no longer waits for its deadline. ' +
      'The total of the failures is still compared.',
    upgradeNote: 'Such a call fails with `BUSY` instead of being retried until its `DEADLINE`.',
    figures: /^failed (first|second) BUSY$/,
    appliesTo: ({ store, methods }) => {
      return store === 'full' && [...methods.first, ...methods.second].includes('nested')
    },
  },
]
