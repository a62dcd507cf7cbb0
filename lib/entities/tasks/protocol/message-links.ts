import type { LinkEnd } from '../../../index.js'
import type { Outcome } from '../../calls/call.js'
import type { HeldResults } from '../../calls/held-results.js'
import type { BufferedLink, LinkProtocol } from '../../calls/link-client.js'
import { type Message, type RunRequest, decodeMessage, encodeMessage } from './run-messages.js'

export type MessageLink = BufferedLink<Message>

/** Handles the messages that may arrive at one end of a link. Any other message is malformed. */
type Handlers = {
  readonly [T in Message['type']]?: (message: Message<T>, link: MessageLink) => void
} & { readonly closed?: (link: MessageLink, end: LinkEnd) => void }

/** Returns the protocol of links whose messages wait for no response. */
export function messageProtocol(handlers: Handlers): (link: MessageLink) => LinkProtocol<Message> {
  return (link) => ({
    encode: encodeMessage,
    receive(frame) {
      const message = decodeMessage(frame)
      const handle = message && handlers[message.type]
      handle?.(message as never, link)
      return handle !== undefined
    },
    closed: (end) => handlers.closed?.(link, end),
  })
}

/** Returns the protocol with which an owner serves the requests of a runner. It sends only outcomes. */
export function responseProtocol(
  serve: (request: RunRequest, link: MessageLink) => void,
  results: HeldResults,
): (link: MessageLink) => LinkProtocol<Message> {
  const protocolOf = messageProtocol({ call: serve, report: serve, blame: serve })
  const outcomeOf = (message: Message): Outcome =>
    (message as Message<'outcome'>).outcome as Outcome
  return (link) => ({
    ...protocolOf(link),
    hold: (message) => ({
      ...message,
      outcome: results.holdUnwritten(link.peer, outcomeOf(message)),
    }),
    release: (message) => results.releaseUnwritten(link.peer, outcomeOf(message)),
  })
}
