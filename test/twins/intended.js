import { indexOf } from '../released/releases.js'

/**
 * The differences from earlier releases that are intended. Keep each entry as narrow as its
 * reason. The list covers the latest two releases.
 *
 * @type {readonly IntendedDifference[]}
 *
 * @typedef IntendedDifference
 * @property {string} release The last release with the former behaviour.
 * @property {string} reason
 * @property {string} upgradeNote A quotation from docs/operations/upgrading.md that tells users.
 * @property {RegExp} figures
 * @property {(program: object, drop: (figures: RegExp) => number, figure: string) => boolean} appliesTo
 *   `drop` returns by how much the sum of the matching figures has fallen on the first seed.
 */
export const INTENDED_DIFFERENCES = [
  {
    release: '2b62722',
    reason:
      'A method that has made a nested call is not repeated, so its call no longer waits for its deadline. ' +
      'The total of the failures is still compared.',
    upgradeNote: 'Such a call fails with `BUSY` instead of being retried until its `DEADLINE`',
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
    figures: /^store reads/,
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
  {
    release: '752816d',
    reason: 'The write mark detects lost writes. The operations on other rows are still compared.',
    upgradeNote: 'up to four further writes per second',
    figures: /^store (reads|writes)$/,
    appliesTo: hasMark,
  },
  {
    release: '752816d',
    reason: 'A message without a floor leaves more receipts. An amendment covers 2b62722a.',
    upgradeNote: 'keeps about eight receipts for each sending host',
    figures: /^bytes stored$/,
    appliesTo: (program) => hasMark(program) && stepsOf(program).includes('send'),
  },
  {
    release: '752816d',
    reason: 'A message with a floor waits for the write mark.',
    upgradeNote: 'one message in eight waits for a further round trip',
    figures: /^(median|longest) message$/,
    appliesTo: hasMark,
  },
  {
    release: '752816d',
    reason:
      'A new owner lists its work immediately, and so loads rows that the other side is still handling.',
    upgradeNote: 'more reads during a partition',
    figures: /^store reads/,
    appliesTo: ({ event }) => event === 'partition',
  },
  {
    release: '752816d',
    reason:
      'Failing workers are reported, and restart with jitter. A leave waits for the worker that started last.',
    upgradeNote: 'failing workers of a ring to restart with jitter',
    figures: /^(problem WORKERS_FAILING|(median|longest) event)$/,
    appliesTo: ({ event }, drop, figure) =>
      drop(/^problem WORKERS_FAILING$/) < 0 && (event === 'leave' || figure.startsWith('problem')),
  },
  {
    release: '752816d',
    reason:
      'Nested calls used to hold their entities until the deadline, and their receipts could exhaust the heap.',
    upgradeNote: 'a nested call to fail with `BUSY` immediately',
    figures: /^(done|failed) /,
    appliesTo: (program, drop) => nestsOnFullStore(program) && drop(/^failed \w+ BUSY$/) < 0,
  },
  {
    release: '752816d',
    reason: 'Work that must wait for room releases its entity, and runs again after a backoff.',
    upgradeNote: 'is rolled back and repeated',
    figures: /^(repeats|mostRuns) /,
    appliesTo: (program) =>
      program.regression === 'waiting-message' ||
      (program.store === 'full' && stepsOf(program).includes('nested')),
  },
]

/** `runs` are the figures of the first seed, on `release` and on the current build. */
export function isIntended(release, program, figure, [old, current]) {
  if (indexOf(release) < 0) return false
  const drop = (figures) => sumOf(figures, old) - sumOf(figures, current)
  return INTENDED_DIFFERENCES.some((entry) => {
    if (indexOf(entry.release) < indexOf(release)) return false
    return entry.figures.test(figure) && entry.appliesTo(program, drop, figure)
  })
}

function sumOf(figures, run) {
  return Object.keys(run).reduce((sum, figure) => sum + (figures.test(figure) ? run[figure] : 0), 0)
}

const stepsOf = ({ methods }) => Object.values(methods).flat()

function hasMark({ store, isShared }) {
  return ['database', 'slow'].includes(store) || (['custom', 'wrapped'].includes(store) && isShared)
}

function nestsOnFullStore({ store, methods }) {
  return store === 'full' && [...methods.first, ...methods.second].includes('nested')
}
