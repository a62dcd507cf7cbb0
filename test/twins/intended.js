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
export const INTENDED_DIFFERENCES = []
