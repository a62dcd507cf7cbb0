import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'
import type { Test } from 'tap'

/**
 * A TCP proxy with a fixed address and a changeable target, like the DNS name of a managed
 * database.
 */
export class Endpoint {
  readonly port: number
  private readonly pairs = new Set<readonly [Socket, Socket]>()

  private constructor(port: number) {
    this.port = port
  }

  /** Starts the proxy. `to` returns the target port for each new connection. */
  static async open(t: Test, to: () => number): Promise<Endpoint> {
    const server = createServer((near) => {
      const far = connect(to(), '127.0.0.1')
      const pair = [near, far] as const
      endpoint.pairs.add(pair)
      near.pipe(far).pipe(near)
      for (const side of pair) {
        side.on('error', () => {})
        side.on('close', () => {
          endpoint.pairs.delete(pair)
          for (const one of pair) one.destroy()
        })
      }
    }).listen(0, '127.0.0.1')
    await once(server, 'listening')
    const endpoint = new Endpoint((server.address() as AddressInfo).port)
    t.teardown(() => {
      server.close()
      for (const [near] of endpoint.pairs) near.destroy()
    })
    return endpoint
  }

  /** Silently discards all further data on the existing connections, without closing them. */
  silence(): void {
    for (const [near, far] of this.pairs) {
      near.unpipe(far).resume()
      far.unpipe(near).resume()
    }
  }
}
