import { GyreError, badOption } from '../../base/error.js'
import { parseKey, type Keyring } from '../../network/encryption/index.js'
import type { KeyChange } from '../../membership/conversations/index.js'
import { sleep, type Runtime, type EventNotifier } from '../../runtime/index.js'
import type { SwimNetworkAdapter } from '../driver/swim-network-adapter.js'
import { isLiveMember, isOther, type Member } from '../members/member.js'
import type { MemberRoster } from '../members/member-roster.js'

/** The number of attempts at each step of a key change, and the timeout for each response. */
const MAX_ATTEMPTS = 4
const RESPONSE_TIMEOUT_MS = 5_000
/**
 * The delay between attempts. This member also waits this long before it removes old keys, so that
 * it can discover members that have just joined.
 */
const RETRY_DELAY_MS = 1_000
/** Maximum number of members that are contacted concurrently. */
const MAX_CONCURRENCY = 16
/** A key change that makes no progress for this long is treated as abandoned. */
const CHANGE_TIMEOUT_MS = 30_000
/**
 * One step of a key change on a member. A step either installs the given key (`install`), starts
 * encrypting with it (`use`), removes all other keys (`only`), or removes the given key (`remove`).
 */
type Step = 'install' | 'use' | 'only' | 'remove'

const NO_KEY = new Uint8Array(0)
const FAULTY_MEMBER_REASON =
  'the member is unreachable and would be locked out if it returned; to change the keys anyway, use the force option (--force)'

export interface KeyOptions {
  /**
   * Proceeds even if some members are faulty. Those members do not receive the change and may be
   * unable to rejoin.
   * @default false
   */
  readonly force?: boolean
}

interface ClusterKeysDeps {
  readonly keyring: Keyring
  readonly driver: Pick<SwimNetworkAdapter, 'askKeyChange'>
  readonly roster: Pick<MemberRoster, 'all'>
  readonly runtime: Runtime
  readonly notifier: Pick<EventNotifier, 'log'>
}

/**
 * Manages the encryption keys of a running cluster. It lists this member's keys and changes the
 * keys on all members.
 */
export class ClusterKeys {
  private readonly deps: ClusterKeysDeps
  /**
   * The id of the key that the cluster is switching to. Requests to switch to any other key are
   * rejected until the time `until`.
   */
  private changing: { readonly id: string; readonly until: number } | undefined

  /** Serialises the key changes that are applied to the local keyring. */
  private applying: Promise<unknown> = Promise.resolve()

  /** @internal */
  constructor(deps: ClusterKeysDeps) {
    this.deps = deps
  }

  /** The ids of the keys that this member can decrypt with. */
  get ids(): readonly string[] {
    return this.deps.keyring.ids
  }

  /** The id of the key that this member encrypts with. */
  get used(): string {
    return this.deps.keyring.active.id
  }

  /**
   * Replaces the encryption key of the whole cluster without downtime. All members install the new
   * key, then start encrypting with it, and finally remove every other key. If the rotation fails
   * partway, call this method again on any member.
   *
   * Members with the `keyring` option persist the new key. For other members, append the new key to
   * the `keys` option before the rotation, and move it to the front afterwards.
   *
   * A faulty member may only be partitioned, and could never rejoin without the new key. The
   * rotation therefore fails while any member is faulty, unless `force` is set.
   *
   * @example
   * await cluster.keys?.rotate(randomBytes(32))
   *
   * @throws GyreError `BAD_OPTION` if `key` is invalid; `KEYS_INCOMPLETE` if a member did not
   * complete a step, or if a change to another key was active within the last 30 seconds. No key is
   * removed until every member encrypts with the new one.
   */
  rotate(key: string | Uint8Array, options: KeyOptions = {}): Promise<void> {
    return this.runOnAllMembers(['install', 'use', 'only'], key, options)
  }

  /**
   * Installs a key on all members. They can then decrypt with the new key, but keep encrypting with
   * the current one. This method performs the first step of `rotate` and throws the same errors.
   */
  install(key: string | Uint8Array, options: KeyOptions = {}): Promise<void> {
    return this.runOnAllMembers(['install'], key, options)
  }

  /**
   * Makes all members encrypt with the given key while still accepting their other keys. Throws the
   * same errors as `rotate`.
   */
  use(key: string | Uint8Array, options: KeyOptions = {}): Promise<void> {
    return this.runOnAllMembers(['install', 'use'], key, options)
  }

  /**
   * Removes a key from all members, after first switching them all to the key that this member
   * encrypts with.
   * @throws GyreError `BAD_OPTION` if this member encrypts with the key, and otherwise the same
   * errors as `rotate`
   */
  async remove(key: string | Uint8Array, options: KeyOptions = {}): Promise<void> {
    const { active } = this.deps.keyring
    if (parseKey(key).id === active.id) {
      throw badOption(
        `keys: cannot remove key ${active.id} because it is in use; switch to another key first`,
      )
    }
    await this.use(active.bytes, options)
    await this.runOnAllMembers(['remove'], key, options)
  }

  /**
   * Runs the steps on all members. A step starts only after every member has completed the previous
   * step.
   */
  private async runOnAllMembers(
    steps: readonly Step[],
    key: string | Uint8Array,
    { force = false }: KeyOptions,
  ): Promise<void> {
    const { id, bytes } = parseKey(key)
    const change = { key: bytes, id, force, target: NO_KEY }
    /** The number of steps that each member has completed. */
    const done = new Map<string, number>()
    for (const [at, op] of steps.entries()) {
      const forgets = op === 'only' || op === 'remove'
      if (forgets) await sleep(this.deps.runtime, RETRY_DELAY_MS)
      else await this.apply({ ...change, op })
      await this.runOnPeers(steps.slice(0, at + 1), change, done)
      // This member removes keys last, so that it can still reach every peer if it has to retry.
      if (forgets) await this.apply({ ...change, op })
    }
  }

  /**
   * @internal Applies a key change that a peer has requested. Resolves with the reason for a
   * failure, or '' on success.
   */
  async change(change: KeyChange): Promise<string> {
    try {
      const { op, key } = change
      if (op === 'rotate') await this.rotate(key, change)
      else if (op === 'install-all') await this.install(key, change)
      else if (op === 'use-all') await this.use(key, change)
      else if (op === 'remove-all') await this.remove(key, change)
      else await this.apply(change)
      return ''
    } catch (error) {
      if (error instanceof GyreError) return error.message
      throw error
    }
  }

  /**
   * Rejects concurrent changes to different keys, because each change would remove the key that the
   * other one activates.
   */
  private lock(id: string): void {
    const { changing } = this
    const now = this.deps.runtime.now()
    if (changing !== undefined && changing.id !== id && now < changing.until) {
      const message = `another key change (key ${changing.id}) is in progress; retry when it has finished`
      throw new GyreError('KEYS_INCOMPLETE', message)
    }
    this.changing = { id, until: now + CHANGE_TIMEOUT_MS }
  }

  /** Applies one step to the local keyring after all earlier steps have finished. */
  private apply({ op, key, id }: KeyChange): Promise<void> {
    if (op === 'use' || op === 'only') this.lock(id)
    if (op === 'only') this.changing = undefined
    const { keyring, notifier } = this.deps
    const step = (keys: Keyring): void => {
      if (op === 'install') keys.install(parseKey(key))
      else if (op === 'use') keys.use(id)
      else if (op === 'only') keys.keepOnly(id)
      else if (op === 'remove') keys.remove(id)
      else throw new GyreError('BAD_OPTION', `keys: unknown operation ${JSON.stringify(op)}`)
    }
    const alter = async (): Promise<void> => {
      await keyring.update(step)
      notifier.log('info', { event: 'keys', op, key: id }, `keys: ${op} ${id}`)
    }
    const applied = this.applying.then(alter)
    this.applying = applied.catch(() => {})
    return applied
  }

  /**
   * Makes every other member complete the given steps, including members that have joined since the
   * change started.
   */
  private async runOnPeers(
    steps: readonly Step[],
    change: Omit<KeyChange, 'op'>,
    done: Map<string, number>,
  ): Promise<void> {
    const failures = new Map<string, string>()
    for (let tries = 0; tries < MAX_ATTEMPTS; tries++) {
      if (tries > 0) await sleep(this.deps.runtime, RETRY_DELAY_MS)
      const others = this.deps.roster.all().filter(isOther)
      const asked = others.filter((member) => isLiveMember(member) || !change.force)
      const left = asked.filter(({ id }) => (done.get(id) ?? 0) < steps.length)
      failures.clear()
      for (let at = 0; at < left.length; at += MAX_CONCURRENCY) {
        const batch = left.slice(at, at + MAX_CONCURRENCY)
        await Promise.all(
          batch.map(async (member) => {
            const live = isLiveMember(member)
            const why = live
              ? await this.runOnPeer(member, steps, change, done)
              : FAULTY_MEMBER_REASON
            if (why !== '') failures.set(member.id, why)
          }),
        )
      }
      if (failures.size === 0) return
    }
    const who = [...failures].map(([id, why]) => `${id} (${why})`).join(', ')
    throw new GyreError(
      'KEYS_INCOMPLETE',
      `could not complete the "${steps.at(-1)}" step for key ${change.id} on ${who}`,
    )
  }

  /**
   * Makes one member perform its remaining steps. Resolves with the reason for a failure, or '' on
   * success.
   */
  private async runOnPeer(
    { id, endpoint }: Member,
    steps: readonly Step[],
    change: Omit<KeyChange, 'op'>,
    done: Map<string, number>,
  ): Promise<string> {
    for (let step = done.get(id) ?? 0; step < steps.length; step++) {
      const asked = { ...change, op: steps[step], target: Buffer.from(id) }
      const why = await this.deps.driver.askKeyChange(endpoint, asked, RESPONSE_TIMEOUT_MS)
      if (why !== '') {
        // The member may have restarted with its old keys, so the next attempt starts again from
        // the first step.
        done.delete(id)
        return why
      }
      done.set(id, step + 1)
    }
    return ''
  }
}
