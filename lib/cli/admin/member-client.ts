import { type Endpoint, parseEndpoint } from '../../base/endpoint.js'
import { GyreError, errorMessage } from '../../base/error.js'
import type { ClusterStatus } from '../../cluster/index.js'
import { withHost, Page } from './admin-client.js'

/** The member that a command asks: over its own port, or over the page that it serves. */
export class AskedMember {
  readonly page: Page
  private readonly place: string
  private overPage: boolean

  /** @throws UsageError */
  constructor(place: string, answerMs?: number) {
    this.place = place
    this.page = new Page({ url: place, answerMs })
    this.overPage = /^https?:/i.test(place)
  }

  /** Whether it answers over its page. An address does not tell that: the first question does. */
  get isPage(): boolean {
    return this.overPage
  }

  /** The address of its own port. @throws GyreError `UNREACHABLE`, `BAD_ENDPOINT` */
  async endpoint(): Promise<Endpoint> {
    if (this.overPage) {
      const { id, members } = await this.read<ClusterStatus>('status', 'members')
      return (members.find((one) => one.id === id) as (typeof members)[number]).endpoint
    }
    try {
      return parseEndpoint(withHost(this.place))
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
    if (this.overPage) return this.read(path, field)
    return direct(await this.endpoint()).catch((error: unknown) => {
      return this.orPage(error, () => this.read(path, field))
    })
  }

  /** Acts over its own port, which its page can name. @throws GyreError as `direct`, `UNREACHABLE` */
  async act(direct: (member: Endpoint) => Promise<void>): Promise<void> {
    return direct(await this.endpoint()).catch((error: unknown) => {
      return this.orPage(error, async () => direct(await this.endpoint()))
    })
  }

  /** Tries the page after an error of the port; if that has none, the first error counts. */
  private async orPage<T>(error: unknown, next: () => Promise<T>): Promise<T> {
    if (this.overPage || (error as GyreError).code !== 'SEED_UNREACHED') throw error
    this.overPage = true
    return next().catch(() => {
      this.overPage = false
      throw error
    })
  }

  private async read<T>(path: string, field: keyof T & string): Promise<T> {
    const told = Object(await this.page.get(path)) as T
    if (Array.isArray(told[field])) return told
    throw new GyreError('UNREACHABLE', `${this.place} is no page of a member`)
  }
}
