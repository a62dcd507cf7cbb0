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
    figures: /^median (first|second|callback)$/,
    appliesTo: nestsOnFullStore,
  },
  {
    release: '2b62722',
    reason: 'A full store now serves the clean-ups with nested calls, so fewer entities remain.',
    upgradeNote: 'the entity may be about to destroy itself',
    figures: /^listed /,
    appliesTo: (program) => nestsOnFullStore(program) && stepsOf(program).includes('destroy'),
  },
  {
    release: '2b62722',
    reason: 'A search by prefix through a wrapper now finds its keys, and then loads their rows.',
    upgradeNote: 'a search by prefix reads every key',
    figures: /^store reads$/,
    appliesTo: ({ store }) => store === 'wrapped',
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

const stepsOf = ({ methods }) => Object.values(methods).flat()

function nestsOnFullStore({ store, methods }) {
  return store === 'full' && [...methods.first, ...methods.second].includes('nested')
}
