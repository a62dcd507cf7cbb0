import { type Endpoint, parseEndpoint } from '../../base/endpoint.js'
import { GyreError, errorMessage } from '../../base/error.js'
import type { ClusterStatus } from '../../cluster/index.js'
import { withHost, AdminClient } from './admin-client.js'

/** The member that a command asks: over its own port, or over the page that it serves. */
export class MemberClient {
  readonly admin: AdminClient
  private readonly address: string
  private useAdminServer: boolean

  /** @throws UsageError */
  constructor(address: string, timeoutMs?: number) {
    this.address = address
    this.admin = new AdminClient({ url: address, timeoutMs })
    this.useAdminServer = /^https?:/i.test(address)
  }

  /** Whether it answers over its page. An address does not tell that: the first question does. */
  get isAdminServer(): boolean {
    return this.useAdminServer
  }

  /** The address of its own port. @throws GyreError `UNREACHABLE`, `BAD_ENDPOINT` */
  async endpoint(): Promise<Endpoint> {
    if (this.useAdminServer) {
      const { id, members } = await this.read<ClusterStatus>('status', 'members')
      return (members.find((one) => one.id === id) as (typeof members)[number]).endpoint
    }
    try {
      return parseEndpoint(withHost(this.address))
    } catch (cause) {
      throw new GyreError('BAD_ENDPOINT', `--member: ${errorMessage(cause)}`, { cause })
    }
  }

  /**
   * Asks over its own port. If no member is there, its page is asked for `path`, whose answer has the list
   * `field`.
   * @throws GyreError as `direct`, `UNREACHABLE`
   */
  async ask<T>(
    direct: (member: Endpoint) => Promise<T>,
    path: string,
    field: keyof T & string,
  ): Promise<T> {
    if (this.useAdminServer) return this.read(path, field)
    return direct(await this.endpoint()).catch((error: unknown) => {
      return this.fallBackToAdminServer(error, () => this.read(path, field))
    })
  }

  /** Acts over its own port, which its page can name. @throws GyreError as `direct`, `UNREACHABLE` */
  async act(direct: (member: Endpoint) => Promise<void>): Promise<void> {
    return direct(await this.endpoint()).catch((error: unknown) => {
      return this.fallBackToAdminServer(error, async () => direct(await this.endpoint()))
    })
  }

  /** Tries the page after an error of the port; if that has none, the first error counts. */
  private async fallBackToAdminServer<T>(error: unknown, next: () => Promise<T>): Promise<T> {
    if (this.useAdminServer || (error as GyreError).code !== 'SEED_UNREACHED') throw error
    this.useAdminServer = true
    return next().catch(() => {
      this.useAdminServer = false
      throw error
    })
  }

  private async read<T>(path: string, field: keyof T & string): Promise<T> {
    const body = Object(await this.admin.get(path)) as T
    if (Array.isArray(body[field])) return body
    throw new GyreError('UNREACHABLE', `${this.address} is not a gyre admin server`)
  }
}
