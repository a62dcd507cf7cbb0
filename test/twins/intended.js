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
    figure: 'median message',
    reason:
      'A message that reads a shared entity checks the write mark, so that the entity keeps fewer receipts.',
    maxRatio: 2.5,
    appliesTo: (program) => readsSharedEntities(program, ['message']),
  },
  {
    figure: 'store reads',
    reason:
      'Each of those checks is a read. "store reads without marks" still judges all other reads.',
    maxRatio: 2.5,
    appliesTo: (program) => readsSharedEntities(program, ['message', 'alarm', 'callback']),
  },
  {
    figure: 'longest task',
    reason:
      'Owners take turns with scarce places, so that no group blocks the others. The oldest task can wait for a turn.',
    maxRatio: 2,
    appliesTo: ({ taskLimit, hasTaskGroups }) => hasTaskGroups && taskLimit?.running !== undefined,
  },
]

/** Returns whether one of these methods makes nested calls to so few keys that their receipts accumulate. */
function readsSharedEntities({ store, keys, methods }, names) {
  if (['memory', 'full'].includes(store) || keys > 100) return false
  return names.some((name) => methods?.[name].includes('nested'))
}
