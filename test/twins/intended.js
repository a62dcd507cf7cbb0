/**
 * The differences from the previous release that are intended. Keep each entry as narrow as its reason.
 *
 * @type {readonly IntendedDifference[]}
 *
 * @typedef IntendedDifference
 * @property {string} figure The full name of the figure, such as "bytes sent".
 * @property {string} reason
 * @property {number} maxRatio How many times worse the figure may be. A value of 0 is treated as 1.
 * @property {(program: object) => boolean} appliesTo
 */
export const INTENDED_DIFFERENCES = []
