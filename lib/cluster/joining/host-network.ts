import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import os, { type NetworkInterfaceInfo } from 'node:os'
import { type Endpoint, splitEndpoint } from '../../base/endpoint.js'
import { OptionError, describeSystemError } from '../../base/error.js'
import { resolveHost } from '../../membership/discovery/index.js'

/** An IP address of this machine. */
export interface LocalAddress {
  readonly ip: string
  readonly interfaceName: string
}

/** What the operating system knows about this machine's network. */
export interface HostNetwork {
  /**
   * Returns the addresses of the interfaces that are up, including the loopback interface.
   * @throws GyreError `BAD_OPTION` if a sandbox denies access to the interfaces
   */
  addresses(): readonly LocalAddress[]
  /** Resolves a host name to all of its addresses. */
  resolve(name: string): Promise<readonly string[]>
  /** Returns the source address of packets to an endpoint, or undefined if there is no route. */
  sourceFor(endpoint: Endpoint): Promise<string | undefined>
}

export const systemNetwork: HostNetwork = {
  addresses(): readonly LocalAddress[] {
    try {
      return Object.entries(os.networkInterfaces()).flatMap(([interfaceName, all]) => {
        return (all as NetworkInterfaceInfo[]).map(({ address }) => ({
          ip: address,
          interfaceName,
        }))
      })
    } catch (error) {
      const why = `cannot list the network interfaces (${describeSystemError(error)})`
      throw new OptionError('bind', `${why}; specify this member's IP address`)
    }
  },
  resolve: (name) => resolveHost(name),
  async sourceFor(endpoint): Promise<string | undefined> {
    const { ip, port } = splitEndpoint(endpoint)
    const socket = createSocket(ip.includes(':') ? 'udp6' : 'udp4')
    // Connecting a UDP socket consults the routing table, but does not send anything.
    socket.connect(port, ip)
    return once(socket, 'connect')
      .then(() => socket.address().address)
      .catch(() => undefined)
      .finally(() => socket.close())
  },
}
