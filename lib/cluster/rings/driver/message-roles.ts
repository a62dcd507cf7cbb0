import type { RingMessage } from '../../../rings/ownership/index.js'
import type { MessageRole } from '../../connectivity/ring-path-selector.js'

type RoleTable = {
  readonly [Kind in RingMessage['kind']]:
    MessageRole | ((message: Extract<RingMessage, { kind: Kind }>) => MessageRole)
}

/**
 * The role of each type of ring message. Compilation fails if a message type is missing from this
 * table.
 */
const ROLES: RoleTable = {
  claims: 'notification',
  // A digest with a single hash gets a response only if the receiver's hash differs.
  digest: ({ asks, parts }) => {
    if (!asks) return 'response'
    return parts.length > 1 ? 'request' : 'notification'
  },
  prepare: 'request',
  ready: 'response',
  refused: 'response',
  flip: 'request',
  taken: 'response',
  ask: 'request',
  grant: 'response',
  voters: ({ asks }) => (asks ? 'request' : 'response'),
  propose: 'request',
  vote: 'response',
}

/**
 * Classifies a ring message, so that `RingPathSelector` can count the requests that got no
 * response.
 */
export function roleOf(message: RingMessage): MessageRole {
  const role = ROLES[message.kind] as MessageRole | ((message: RingMessage) => MessageRole)
  return typeof role === 'string' ? role : role(message)
}
