import {
  type StateNotice,
  type StateReply,
  decodeSlotStateReply,
  encodeStateNotice,
} from '../../../wire/index.js'
import { sleep, type Runtime } from '../../../runtime/index.js'
import type { RingDeps } from './ring-deps.js'

/** The maximum size of the state of one slot. */
export const MAX_SLOT_STATE_BYTES: number = 64 * 1_024 * 1_024
/** The timeout for one call of the state transfer protocol. */
export const STATE_CALL_MS = 5_000
/** The delay before a rejected or failed call is retried. */
export const STATE_RETRY_MS = 50
/** The interval at which the sender and the receiver check for expired transfers. */
export const STATE_EXPIRY_POLL_MS = 250

/**
 * Makes the calls that transfer the state of a slot between two members of a ring:
 *
 *     old owner ──reserve──► new owner    waits until the new owner has capacity; the slot keeps serving
 *     old owner parks the slot and packs its state
 *     old owner ───parts───► new owner    several are in flight
 *     old owner ───flip────► new owner    ownership moves: see `HandoffSender`
 *     old owner ◄──resend─── new owner    only if the state is missing
 *     old owner ◄──receipt── new owner    the old owner frees its copy
 *
 * A cancelled handoff ends with `cancel` instead of `flip`.
 */
export class StateTransferProtocol {
  readonly partTopic: string
  readonly noticeTopic: string
  private readonly runtime: Runtime
  private readonly messenger: RingDeps['messenger']
  private readonly roster: RingDeps['roster']
  private isClosed = false

  constructor(
    runtime: Runtime,
    messenger: RingDeps['messenger'],
    roster: RingDeps['roster'],
    wireName: string,
  ) {
    this.runtime = runtime
    this.messenger = messenger
    this.roster = roster
    this.partTopic = `state:${wireName}`
    this.noticeTopic = `transfer:${wireName}`
  }

  /**
   * Makes one call to a member, and resolves with the decoded reply.
   * @throws GyreError the same errors as `Messenger.callInternal`
   */
  async call(to: string, topic: string, body: Uint8Array, timeoutMs: number): Promise<StateReply> {
    const reply = await this.messenger.callInternal(to, topic, body, timeoutMs)
    return decodeSlotStateReply(reply) ?? { kept: false }
  }

  /**
   * Sends a control message without retrying.
   * @throws GyreError the same errors as `Messenger.callInternal`
   */
  ask(to: string, notice: StateNotice, timeoutMs: number = STATE_CALL_MS): Promise<StateReply> {
    return this.call(to, this.noticeTopic, encodeStateNotice(notice), timeoutMs)
  }

  /**
   * Sends a control message, and retries for a few seconds as long as the member is alive. Never
   * rejects.
   */
  async deliver(to: string, notice: StateNotice): Promise<void> {
    const { runtime, roster } = this
    const endsAt = runtime.now() + STATE_CALL_MS
    do {
      try {
        return void (await this.ask(to, notice, STATE_CALL_MS / 2))
      } catch (error) {
        if (isUnhandled(error)) return
      }
      await sleep(runtime, STATE_RETRY_MS)
    } while (runtime.now() < endsAt && roster.isLive(to) && !this.isClosed)
  }

  close(): void {
    this.isClosed = true
  }
}

/** Whether a call failed because the member has no handler for its topic. */
export function isUnhandled(error: unknown): boolean {
  return (error as { readonly code?: string } | undefined)?.code === 'NO_HANDLER'
}
