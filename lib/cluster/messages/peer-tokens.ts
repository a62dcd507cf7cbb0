import { randomBytes } from 'node:crypto'
import type { MemberRoster } from '../members/member-roster.js'
import type { HandlerRegistry } from './handler-registry.js'

const TOPIC = 'token'
interface TokenMessenger {
  callInternal(to: string, topic: string, body: Uint8Array): Promise<Uint8Array>
  readonly handlers: Pick<HandlerRegistry, 'addInternal'>
}

/**
 * Secret tokens with which members authenticate each other outside the cluster's own connections,
 * for example in HTTP requests. A member reveals its token only to live members.
 */
export class PeerTokens {
  /** This member's token. A request that carries it must have come from a member of the cluster. */
  readonly own: string = randomBytes(18).toString('base64url')
  private readonly messenger: TokenMessenger
  private readonly roster: Pick<MemberRoster, 'get' | 'live'>
  /**
   * The cached tokens by member id. Each is stored with an incarnation, because a restarted process
   * has a new token.
   */
  private readonly known = new Map<
    string,
    { incarnation: number | undefined; token: Promise<string> }
  >()

  /** @internal */
  constructor(messenger: TokenMessenger, roster: Pick<MemberRoster, 'get' | 'live'>) {
    this.messenger = messenger
    this.roster = roster
    messenger.handlers.addInternal(TOPIC, () => Buffer.from(this.own))
  }

  /**
   * Returns another member's token, fetching it if necessary. If the fetch fails, as it always does
   * after this member has left, the last known token is returned. That token may still be valid,
   * because a member's incarnation can change without a restart.
   * @throws GyreError the errors of `Cluster.request`, if the member's token has never been fetched
   */
  of(id: string): Promise<string> {
    const incarnation = this.roster.get(id)?.incarnation
    const before = this.known.get(id)
    if (before !== undefined && before.incarnation === incarnation) return before.token
    const token = this.ask(id).catch((error) => {
      if (this.known.get(id)?.token === token) {
        this.known.delete(id)
        if (before !== undefined) this.known.set(id, before)
      }
      if (before === undefined) throw error
      return before.token
    })
    this.known.set(id, { incarnation, token })
    return token
  }

  /**
   * Fetches the missing tokens of all live members, provided that tokens are in use. After leaving
   * the cluster, this member can no longer fetch tokens, but it still needs them to forward
   * requests until its server closes. Never rejects.
   */
  async learnAll(): Promise<void> {
    if (this.known.size === 0) return
    const others = this.roster.live().filter(({ isSelf }) => !isSelf)
    await Promise.allSettled(others.map(({ id }) => this.of(id)))
  }

  private async ask(id: string): Promise<string> {
    return Buffer.from(await this.messenger.callInternal(id, TOPIC, Buffer.of())).toString()
  }
}
