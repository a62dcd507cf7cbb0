import { hostsOf } from './programs/generated-run.js'

const ENTITY_TYPES = 2

/**
 * The differences from the previous release that are intended. Keep each entry as narrow as its reason.
 *
 * @type {readonly IntendedDifference[]}
 *
 * @typedef IntendedDifference
 * @property {RegExp} figures Matches the names of the figures, such as "bytes sent".
 * @property {string} reason
 * @property {(program: object) => boolean} appliesTo
 * @property {(program: object) => number} increase The amount by which each figure is expected to be worse.
 */
export const INTENDED_DIFFERENCES = [
  {
    figures: /^store reads/,
    reason: "A starting host checks which cluster uses each type's rows, with up to four reads.",
    appliesTo: ({ family, store }) => family === 'entities' && !['memory', 'full'].includes(store),
    increase: (program) => 4 * ENTITY_TYPES * hostsOf(program),
  },
  {
    figures: /^longest /,
    reason:
      'A caller waits 5 s for a lost segment of a handshake, and TLS adds segments to the handshake.',
    appliesTo: ({ event, isEncrypted }) => event === 'lostResponses' && isEncrypted === true,
    increase: () => 5_000,
  },
]
