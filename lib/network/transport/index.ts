/**
 * `gyre/transport` provides the interfaces and helpers for writing a custom transport, which you
 * pass to `joinCluster` as the `transport` option.
 */
export type { Endpoint } from '../../base/endpoint.js'
export { frame, FrameReader } from './frames.js'
export { ReceiveQueue } from './receive-queue.js'
export { NetworkAllowlist } from './network-allowlist.js'
export { noFailures, StreamRefused, StreamUnanswered } from './transport.js'
export type { Receiver, Stream, Transport, TransportFailures } from './transport.js'
export { bindUdp, type DatagramSocket, type Sockets } from './udp-transport.js'
/** @internal */
export { CheckedTransport, withChecksum, withoutChecksum } from './checked-transport.js'
/** @internal */
export { joinMessages, splitMessages } from './frames.js'
/** @internal */
export { openServer } from './udp-transport.js'
