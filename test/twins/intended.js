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
export const INTENDED_DIFFERENCES = []
