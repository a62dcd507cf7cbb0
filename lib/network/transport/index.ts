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
export { bindUdp } from './udp-transport.js'
