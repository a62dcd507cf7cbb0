import { GyreError } from '../../base/error.js'
import { parseKey, type Keyring } from '../../encryption/index.js'
import type { KeyChange } from '../../conversations/index.js'
import { sleep, type Runtime, type EventNotifier } from '../../runtime/index.js'
import type { Driver } from '../driver/network-driver.js'
import { isLiveMember, isOther, type Member } from '../members/member.js'
import type { Roster } from '../members/member-roster.js'

/** Tries of each step while members have not answered, and the time-out of each answer. */
const TRIES = 4
const ANSWER_MS = 5_000
/** Pause between two tries, and before old keys are forgotten: time to hear of members that just joined. */
const PAUSE_MS = 1_000
/** Members asked at one time. */
const AT_ONCE = 16
/** A change that has not gone on for this long is given up. */
const CHANGE_MS = 30_000
/** A member's part in a change: take a key in, encrypt with it, forget all others, or forget it. */
type Step = 'install' | 'use' | 'only' | 'remove'

const NO_KEY = new Uint8Array(0)
const CUT_OFF = 'it is faulty, may only be cut off, and would be locked out: force leaves it behind'

export interface KeyOptions {
  /** Also while members are faulty: these are left behind. */
  readonly force?: boolean
}

interface KeysParts {
  readonly keyring: Keyring
  readonly driver: Pick<Driver, 'askKeyChange'>
  readonly roster: Pick<Roster, 'all'>
  readonly runtime: Runtime
  readonly notifier: Pick<EventNotifier, 'log'>
}

/** The encryption keys of a running cluster: lists this member's, and replaces them on all members. */
export class ClusterKeys {
  private readonly parts: KeysParts
  /** The key to which the cluster is changing, and until when we hear of no other change. */
  private changing: { readonly id: string; readonly until: number } | undefined

  /** The steps of this member, one after the other. */
  private applying: Promise<unknown> = Promise.resolve()

  /** @internal */
  constructor(parts: KeysParts) {
    this.parts = parts
  }

  /** The ids of the keys that this member understands. */
  get ids(): readonly string[] {
    return this.parts.keyring.ids
  }

  /** The id of the key that this member seals with. */
  get used(): string {
    return this.parts.keyring.active.id
  }

  /**
   * Replaces the key of the whole cluster while it runs: all members install the new key, then all
   * encrypt with it, then all forget every other one. If it fails half-way, call it again, on this
   * member or another.
   *
   * Members with the option `keyring` keep the new key for their next start. The others read their keys from
   * their options: before the change, add the new key there behind the old one; afterwards put it first.
   *
   * A faulty member may only be cut off, and without the new key it could never come back. So the
   * change fails while there is a faulty member, unless `force` is set: then that member is left
   * behind.
   * @throws GyreError `BAD_OPTION` if `key` is not a key; `KEYS_INCOMPLETE` if a member did not take
   *   part, or another change has members encrypt with its key since less than 30 seconds. No key is
   *   forgotten before all members encrypt with the new one, and a further call goes on from there.
   */
  rotate(key: string | Uint8Array, options: KeyOptions = {}): Promise<void> {
    return this.haveAll(['install', 'use', 'only'], key, options)
  }

  /**
   * The first step of `rotate` by itself: all members understand the key from now on, and go on encrypting
   * with the one that they use. Throws as `rotate` does.
   */
  install(key: string | Uint8Array, options: KeyOptions = {}): Promise<void> {
    return this.haveAll(['install'], key, options)
  }

  /**
   * All members encrypt with this key from now on, and still understand their others. Throws as `rotate`
   * does.
   */
  use(key: string | Uint8Array, options: KeyOptions = {}): Promise<void> {
    return this.haveAll(['install', 'use'], key, options)
  }

  /**
   * All members forget this key, once all encrypt with the one that this member uses.
   * @throws GyreError `BAD_OPTION` if this member uses it; otherwise as `rotate`
   */
  async remove(key: string | Uint8Array, options: KeyOptions = {}): Promise<void> {
    const { active: used } = this.parts.keyring
    if (parseKey(key).id === used.id) {
      throw new GyreError('BAD_OPTION', `keys: ${used.id} is in use: have another one used first`)
    }
    await this.use(used.bytes, options)
    await this.haveAll(['remove'], key, options)
  }

  /** Has all members do these steps, each once all have done the one before. */
  private async haveAll(
    steps: readonly Step[],
    key: string | Uint8Array,
    { force = false }: KeyOptions,
  ): Promise<void> {
    const { id, bytes } = parseKey(key)
    const change = { key: bytes, id, force, target: NO_KEY }
    /** How many steps each member has done. */
    const done = new Map<string, number>()
    for (const [at, op] of steps.entries()) {
      const forgets = op === 'only' || op === 'remove'
      if (forgets) await sleep(this.parts.runtime, PAUSE_MS)
      else await this.apply({ ...change, op })
      await this.everywhere(steps.slice(0, at + 1), change, done)
      // This member forgets keys last: until then it can go on, and try again.
      if (forgets) await this.apply({ ...change, op })
    }
  }

  /** @internal Does what another member asks of us. Resolves with the reason why not, or ''. */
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

  /** Two changes at a time would each forget the key that the other has members encrypt with. */
  private lock(id: string): void {
    const { changing } = this
    const now = this.parts.runtime.now()
    if (changing !== undefined && changing.id !== id && now < changing.until) {
      const sentence = `a change to another key, ${changing.id}, is under way: try again later`
      throw new GyreError('KEYS_INCOMPLETE', sentence)
    }
    this.changing = { id, until: now + CHANGE_MS }
  }

  /** Does one step here, once those before have ended. */
  private apply({ op, key, id }: KeyChange): Promise<void> {
    if (op === 'use' || op === 'only') this.lock(id)
    if (op === 'only') this.changing = undefined
    const { keyring, notifier } = this.parts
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

  /** Has all other members complete these steps, also those that have joined meanwhile. */
  private async everywhere(
    steps: readonly Step[],
    change: Omit<KeyChange, 'op'>,
    done: Map<string, number>,
  ): Promise<void> {
    const failures = new Map<string, string>()
    for (let tries = 0; tries < TRIES; tries++) {
      if (tries > 0) await sleep(this.parts.runtime, PAUSE_MS)
      const others = this.parts.roster.all().filter(isOther)
      const asked = others.filter((member) => isLiveMember(member) || !change.force)
      const left = asked.filter(({ id }) => (done.get(id) ?? 0) < steps.length)
      failures.clear()
      for (let at = 0; at < left.length; at += AT_ONCE) {
        const batch = left.slice(at, at + AT_ONCE)
        await Promise.all(
          batch.map(async (member) => {
            const live = isLiveMember(member)
            const why = live ? await this.bring(member, steps, change, done) : CUT_OFF
            if (why !== '') failures.set(member.id, why)
          }),
        )
      }
      if (failures.size === 0) return
    }
    const who = [...failures].map(([id, why]) => `${id} (${why})`).join(', ')
    throw new GyreError('KEYS_INCOMPLETE', `could not ${steps.at(-1)} key ${change.id} at ${who}`)
  }

  /** Has one member do all steps that it has not done. Resolves with the reason why not, or ''. */
  private async bring(
    { id, endpoint }: Member,
    steps: readonly Step[],
    change: Omit<KeyChange, 'op'>,
    done: Map<string, number>,
  ): Promise<string> {
    for (let step = done.get(id) ?? 0; step < steps.length; step++) {
      const asked = { ...change, op: steps[step], target: Buffer.from(id) }
      const why = await this.parts.driver.askKeyChange(endpoint, asked, ANSWER_MS)
      if (why !== '') {
        // It may have started again, with the keys of before: the next try begins at the first step.
        done.delete(id)
        return why
      }
      done.set(id, step + 1)
    }
    return ''
  }
}
