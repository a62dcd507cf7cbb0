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
    appliesTo: nestsOnFullStore,
  },
  {
    release: '2b62722',
    reason:
      'A clean-up needs its nested calls, so they are no longer refused before they are sent.',
    upgradeNote: 'expect an entity with a state to send its nested calls',
    figures: /^bytes sent$/,
    appliesTo: nestsOnFullStore,
  },
  {
    release: '2b62722',
    reason:
      'More nested calls run, so more of them throw their planned error, and clean-ups can make a full store ' +
      'merely low on memory. The total of the failures is still compared.',
    upgradeNote: 'expect an entity with a state to send its nested calls',
    figures: /^(failed (first|second) planned|problem MEMORY_LOW)$/,
    appliesTo: nestsOnFullStore,
  },
  {
    release: '2b62722',
    reason:
      'Work that used to be refused now finishes after its nested calls, so the median includes slower work.',
    upgradeNote: 'expect an entity with a state to send its nested calls',
    figures: /^median callback$/,
    appliesTo: ({ store, methods }) => store === 'full' && methods.callback.includes('nested'),
  },
  {
    release: '2b62722',
    reason:
      'Most messages, alarms and callbacks no longer wait for the write mark. They carry no floors, so ' +
      'the records that they call keep more receipts.',
    upgradeNote: 'keeps about eight receipts for each sending host',
    figures: /^bytes stored$/,
    appliesTo: ({ methods }) =>
      [...methods.message, ...methods.alarm, ...methods.callback].includes('nested'),
  },
]

function nestsOnFullStore({ store, methods }) {
  return store === 'full' && [...methods.first, ...methods.second].includes('nested')
}
