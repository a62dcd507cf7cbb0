import type { Socket } from 'node:net'

// If a process dials a free local port in the ephemeral range, the kernel can choose the same port as
// the source, and the socket then connects to itself. The port's owner cannot restart while that
// socket is open, or while it waits in TIME-WAIT after a normal close.

/** Resets a socket that has connected to itself. The result true shows that nothing listens there. */
export function resetSelfConnection(socket: Socket): boolean {
  const { localAddress, localPort, remoteAddress, remotePort } = socket
  // A Unix socket has no port.
  if (!localPort || localPort !== remotePort || localAddress !== remoteAddress) return false
  socket.resetAndDestroy()
  return true
}

type Connector<Options> = (
  options: Options,
  settle: (...result: [null, Socket] | [Error, null]) => void,
) => void

/** Makes a TCP connector of undici report a connection to itself as refused. */
export function refusingSelf<Options>(connect: Connector<Options>): Connector<Options> {
  return (options, settle) => {
    connect(options, (...result) => {
      const [error, socket] = result
      if (error || !resetSelfConnection(socket)) return settle(...result)
      settle(Object.assign(new Error('connect ECONNREFUSED'), { code: 'ECONNREFUSED' }), null)
    })
  }
}
