/** The names that other layers need, but that `gyre/transport` does not export. */
export { CheckedTransport, withChecksum, withoutChecksum } from './checked-transport.js'
export { joinMessages, splitMessages } from './frames.js'
export { bindSockets, type DatagramSocket, openServer, type Sockets } from './udp-transport.js'
