// Opens and accepts tunnels. A tunnel is a link that carries the bytes of one HTTP connection.
import { attached } from '../../base/package-copies.js'
import type { ClusterRing, RingPeers } from '../../index.js'
import { TunnelSocket } from './tunnel-socket.js'

const TOPIC = 'http-tunnel'
/**
 * The limits for the tunnels to one member, for all rings together. The tunnels of both directions must
 * leave room for the links of entities. Tunnels are `agreed` if they are the only way in which two members
 * can encrypt. The lower limit bounds the memory that a blocked peer port costs.
 */
export const MAX_TUNNELS = { agreed: 16_384, fallback: 1_024 } as const

/** Returns the number of open tunnels by member id. All rings of a member share the object `tokens`. */
function countsOf({ tokens }: RingPeers): Map<string, number> {
  return attached(tokens, 'tunnels', () => new Map())
}

/** Returns the reason if no further tunnel to a member may be opened. */
export function tunnelLimitOf({ peers }: ClusterRing, id: string, max: number): string | undefined {
  if ((countsOf(peers).get(id) ?? 0) < max) return undefined
  return `the limit of ${max} tunnels to that member is reached`
}

/**
 * Resolves once a member has accepted a new tunnel.
 * @throws Error whose `cause` is the `reason` of the `LinkEnd`, if there is one
 */
export async function openTunnel(
  ring: ClusterRing,
  id: string,
  max: number,
): Promise<TunnelSocket> {
  const limit = tunnelLimitOf(ring, id, max)
  if (limit !== undefined) throw new Error(limit)
  const { peers } = ring
  const counts = countsOf(peers)
  counts.set(id, (counts.get(id) ?? 0) + 1)
  const socket = new TunnelSocket(peers, (listener) => peers.openLink(id, TOPIC, listener)).ref()
  socket.once('close', () => {
    const left = (counts.get(id) ?? 1) - 1
    if (left === 0) counts.delete(id)
    else counts.set(id, left)
  })
  return new Promise((resolve, reject) => {
    socket.once('connect', () => resolve(socket))
    socket.on('error', ({ message }) =>
      reject(new Error(message, { cause: socket.linkEnd?.reason })),
    )
  })
}

/**
 * Passes the tunnels that members open to `serve`, until the ring closes. Returns a function that
 * closes the open tunnels.
 */
export function acceptTunnels(
  ring: ClusterRing,
  serve: (socket: TunnelSocket) => void,
): () => void {
  const sockets = new Set<TunnelSocket>()
  const stopAccepting = ring.peers.acceptLinks(TOPIC, (link) => {
    if (ring.closed) {
      link.close()
      return { receive() {}, closed() {} }
    }
    const socket = new TunnelSocket(ring.peers, () => link)
    sockets.add(socket.once('close', () => sockets.delete(socket)))
    serve(socket)
    return socket.listener
  })
  return () => {
    for (const socket of sockets) socket.destroy()
    stopAccepting()
  }
}
