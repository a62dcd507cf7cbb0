import type { Duplex } from 'node:stream'
import { GyreError } from '../../base/error.js'
import type { ClusterRing } from '../../index.js'
import { endRelayed } from './upgraded-connection.js'

/**
 * Closes the WebSockets that a leaving member relays, and makes the leave wait until their owners have
 * closed them too. An owner that is behind has not read its client's last messages yet. If the relay
 * closed first, the owner's next write would reset the connection, which discards those messages.
 */
export class RelayedSockets {
  private readonly ring: ClusterRing
  /** The client of each connection to an owner. */
  private readonly clients = new Map<Duplex, Duplex>()

  constructor(ring: ClusterRing) {
    this.ring = ring
    ring.beforeLeave(({ signal }) => this.finish(signal))
  }

  add(client: Duplex, ownerSocket: Duplex): void {
    this.clients.set(ownerSocket, client)
    const forget = (): void => void this.clients.delete(ownerSocket)
    ownerSocket.once('end', forget).once('close', forget)
  }

  private async finish(signal: AbortSignal): Promise<void> {
    const unfinished = new Set<Duplex>()
    for (const [ownerSocket, client] of this.clients)
      if (endRelayed(client)) unfinished.add(ownerSocket)
    signal.addEventListener('abort', () => this.giveUp(unfinished, signal.reason as GyreError))
    const finish = async (ownerSocket: Duplex): Promise<void> => {
      await new Promise((resolve) => ownerSocket.once('end', resolve).once('close', resolve))
      unfinished.delete(ownerSocket)
    }
    await Promise.all([...unfinished].map(finish))
  }

  private giveUp(unfinished: ReadonlySet<Duplex>, { code }: GyreError): void {
    for (const ownerSocket of unfinished) ownerSocket.destroy()
    if (unfinished.size === 0 || code !== 'DEADLINE') return
    const problem = `the last messages of ${unfinished.size} relayed WebSockets may have been dropped`
    const reason = 'their owners had not read them when this member left'
    const advice = 'handle the messages faster, or increase leaveMs'
    this.ring.peers.fault(
      new GyreError('MESSAGES_LOST', `${problem}, because ${reason}; ${advice}`),
    )
  }
}
