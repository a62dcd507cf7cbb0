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
export const INTENDED_DIFFERENCES = [
  {
    figure: 'bytes sent',
    reason: 'The MTU test now runs on a LAN, and its dropped echoes are retransmitted.',
    maxRatio: 3,
    appliesTo: hasWrongMtuOnLan,
  },
  {
    figure: 'problem SLOW',
    reason: 'The member that drops large packets now yields on a LAN, which the status reports.',
    maxRatio: 1,
    appliesTo: hasWrongMtuOnLan,
  },
]

function hasWrongMtuOnLan({ event, isOnLan }) {
  return event === 'wrongMtu' && isOnLan
}
