/** The names that other layers need, but that `gyre/http` does not export. */
// The sidecar reuses the proxy code to forward requests to its local service.
export { type RelayOutcome, ResponseRelay } from './response-relay.js'
export { DownstreamClient } from './downstream-client.js'
export { relayedResponseHeaders, forwardedRequestHeaders } from './headers.js'
export { RESPONSE_LIMITS } from './peer-http-client.js'
export { endUnread, joinSockets, offersHttp2, writeResponseHead } from './upgrade-router.js'
export { ServerDrain } from './server-drain.js'
export { isWrite } from './methods.js'
export { isAddress } from './peer-addresses.js'
export { shareServer } from './reachability.js'
export { writeResponseChunk } from './response-chunks.js'
export { endUpgraded, leaveClosingToHandler } from './upgraded-connection.js'
export { listenerOf } from './ring-listener.js'
