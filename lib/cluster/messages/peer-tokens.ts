import { randomBytes } from 'node:crypto'
import type { MemberRoster } from '../members/member-roster.js'
import type { HandlerRegistry } from './handler-registry.js'
import type { PlaintextPeers } from './plaintext-peers.js'

const TOPIC = 'token'
/** The body of a request whose sender keeps the token inside encrypted connections. Otherwise, it is empty. */
const ENCRYPTED_USE = Uint8Array.of(1)

function newToken(): string {
  return randomBytes(18).toString('base64url')
}

interface TokenMessenger {
  callInternal(to: string, topic: string, body: Uint8Array): Promise<Uint8Array>
  readonly handlers: Pick<HandlerRegistry, 'addInternal'>
}

/**
 * Secret tokens with which members authenticate each other outside the cluster's own connections,
 * for example in HTTP requests. A member reveals its token only to live members.
 */
export class PeerTokens {
  private token = newToken()
  /** @internal The token that `replace` has replaced, which peers use until they learn of the change. */
  previous: string | undefined
  private isRevealed = false
  private readonly messenger: TokenMessenger
  private readonly roster: Pick<MemberRoster, 'get' | 'live'>
  private readonly plaintextPeers: Pick<PlaintextPeers, 'add' | 'exist'>
  /**
   * The cached tokens by member id. Each is stored with an incarnation, because a restarted process
   * has a new token.
   */
  private readonly known = new Map<
    string,
    { incarnation: number | undefined; inPlaintext: boolean; token: Promise<string> }
  >()

  /** @internal */
  constructor(
    messenger: TokenMessenger,
    roster: Pick<MemberRoster, 'get' | 'live'>,
    plaintextPeers: Pick<PlaintextPeers, 'add' | 'exist'>,
  ) {
    this.messenger = messenger
    this.roster = roster
    this.plaintextPeers = plaintextPeers
    messenger.handlers.addInternal(TOPIC, (use, from) => {
      if (use.length === 0) plaintextPeers.add(from)
      this.isRevealed = true
      return Buffer.from(this.own)
    })
  }

  /**
   * This member's token. A request that carries it must have come from a member of the cluster. The token
   * changes when an encryption key is removed.
   */
  get own(): string {
    return this.token
  }

  /**
   * @internal Replaces the token if a peer has it, and returns whether it did. The caller must then raise
   * this member's incarnation, which makes the peers fetch the token again.
   */
  replace(): boolean {
    if (!this.isRevealed) return false
    this.isRevealed = false
    this.previous = this.token
    this.token = newToken()
    return true
  }

  /** @internal Whether a peer may still send this member's token outside gyre's encrypted connections. */
  get isUsedInPlaintext(): boolean {
    return this.plaintextPeers.exist
  }

  /**
   * Returns another member's token, fetching it if necessary. If the fetch fails, as it always does
   * after this member has left, the last known token is returned. That token may still be valid,
   * because a member's incarnation can change without a restart.
   * @throws GyreError the errors of `Cluster.request`, if the member's token has never been fetched
   */
  of(id: string): Promise<string> {
    return this.fetch(id, true)
  }

  /** @internal Like `of`, but tells the member whether its token will be sent in plaintext. */
  fetch(id: string, inPlaintext: boolean): Promise<string> {
    const incarnation = this.roster.get(id)?.incarnation
    const before = this.known.get(id)
    const isCurrent = before !== undefined && before.incarnation === incarnation
    if (isCurrent && (before.inPlaintext || !inPlaintext)) return before.token
    const token = this.ask(id, inPlaintext).catch((error) => {
      if (this.known.get(id)?.token === token) {
        this.known.delete(id)
        if (before !== undefined) this.known.set(id, before)
      }
      if (before === undefined) throw error
      return before.token
    })
    this.known.set(id, { incarnation, inPlaintext, token })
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
    // A member that sends one token in plaintext may have to send the missing tokens that way too.
    const inPlaintext = others.some(({ id }) => this.known.get(id)?.inPlaintext)
    await Promise.allSettled(others.map(({ id }) => this.fetch(id, inPlaintext)))
  }

  private async ask(id: string, inPlaintext: boolean): Promise<string> {
    const use = inPlaintext ? Buffer.of() : ENCRYPTED_USE
    return Buffer.from(await this.messenger.callInternal(id, TOPIC, use)).toString()
  }
}
