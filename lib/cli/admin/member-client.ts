import type { Endpoint } from '../../base/endpoint.js'
import { GyreError } from '../../base/error.js'
import type { ClusterStatus } from '../../cluster/index.js'
import { AccessDeniedError, AdminClient, addressFrom, tokenFileFrom } from './admin-client.js'
import { resolveMember } from './admin-locator.js'

/**
 * Creates the client that the flags describe.
 * @throws UsageError
 */
export function connectToMember(
  flags: Partial<Readonly<Record<'member' | 'at' | 'token-file', string>>>,
  timeoutMs?: number,
): MemberClient {
  return new MemberClient(addressFrom(flags), timeoutMs, tokenFileFrom(flags))
}

/**
 * Queries a member through either its cluster port or its admin server. The given address may refer
 * to either one.
 */
export class MemberClient {
  readonly admin: AdminClient
  private readonly address: string
  private useAdminServer: boolean

  /** @throws UsageError if the address is malformed */
  constructor(address: string, timeoutMs?: number, tokenFile?: string) {
    this.address = address
    this.admin = new AdminClient({ url: address, timeoutMs, tokenFile })
    this.useAdminServer = /^https?:/i.test(address)
  }

  /**
   * Whether the address belongs to an admin server. For a plain `HOST:PORT`, this is known only
   * after the first request.
   */
  get isAdminServer(): boolean {
    return this.useAdminServer
  }

  /**
   * Resolves with the address of the member's cluster port.
   * @throws GyreError `UNREACHABLE`, `BAD_ENDPOINT`
   */
  async endpoint(): Promise<Endpoint> {
    if (this.useAdminServer) {
      const { id, members } = await this.read<ClusterStatus>('status', 'members')
      return (members.find((one) => one.id === id) as (typeof members)[number]).endpoint
    }
    return resolveMember(this.address)
  }

  /**
   * Calls `direct` with the member's cluster port. If no member responds there, fetches `path` from
   * the admin server instead. A valid response must contain an array in `field`.
   * @throws GyreError `UNREACHABLE`, or any error from `direct`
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

  /**
   * Calls `direct` with the member's cluster port, looking the port up on the admin server if
   * necessary.
   * @throws GyreError `UNREACHABLE`, or any error from `direct`
   */
  async act(direct: (member: Endpoint) => Promise<void>): Promise<void> {
    return direct(await this.endpoint()).catch(async (error: unknown) => {
      // An admin server accepts the connection and then closes it, which looks like an incomplete
      // change of keys.
      const codes = ['SEED_UNREACHED', 'KEYS_INCOMPLETE']
      return direct(await this.fallBackToAdminServer(error, () => this.endpoint(), codes))
    })
  }

  /**
   * Handles a failed request by retrying it on the assumption that the address belongs to an admin
   * server. If no admin server responds either, the original error is thrown.
   */
  private async fallBackToAdminServer<T>(
    error: unknown,
    next: () => Promise<T>,
    codes: readonly string[] = ['SEED_UNREACHED'],
  ): Promise<T> {
    if (this.useAdminServer || !codes.includes((error as GyreError).code)) throw error
    this.useAdminServer = true
    return next().catch((cause: unknown) => {
      if (cause instanceof AccessDeniedError) throw cause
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
