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
    figures: /^(failed long |failed in total|done long|faults HANDLER_FAILED)/,
    reason:
      'A leave gives up more long polls, and so keeps the state of the slots that had no time to move.',
    appliesTo: ({ event, longWorkMs, isPolling, usesCarry, hookMs, slotsPerHost }) =>
      event === 'leave' && [longWorkMs, isPolling, usesCarry, hookMs, slotsPerHost].every(Boolean),
    increase: ({ slotsPerHost = 0 }) => slotsPerHost,
  },
  {
    figures: /^(store writes|bytes stored)/,
    reason: 'A turn lists each nested write in its own record before it makes that call.',
    appliesTo: hasNestedWrites,
    increase: (_, previous) => previous / 2,
  },
  {
    figures: /^bytes sent/,
    reason: 'The same listing sends the large record of a full memory store to its backup.',
    appliesTo: (program) => program.store === 'full' && hasNestedWrites(program),
    increase: (_, previous) => previous / 2,
  },
  {
    figures: /^median callback/,
    reason:
      'In a full store, the release never finishes some callbacks of tasks that have timed out, so its median omits them.',
    appliesTo: (program) => program.store === 'full' && hasNestedWrites(program),
    increase: ({ taskTimeoutMs = 0 }) => taskTimeoutMs,
  },
]

function hasNestedWrites({ methods = {} }) {
  return (
    Object.values(methods).flat().includes('nested') &&
    methods.nested.some((step) => ['write', 'grow', 'destroy', 'log'].includes(step))
  )
}
