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
/** The timeout of one call of the protocol. */
export const STATE_CALL_MS = 5_000
/** The delay before a call that was refused, or that failed, is repeated. */
export const STATE_RETRY_MS = 50
/** The interval at which both sides look for transfers that have expired. */
export const STATE_EXPIRY_POLL_MS = 250

/**
 * Makes the calls that transfer slot states between two members of one ring:
 *
 *     old owner ──reserve──► new owner    waits until the new owner has capacity; the slot keeps serving
 *     old owner parks the slot and packs its state
 *     old owner ───parts───► new owner    several are in flight
 *     old owner ───flip────► new owner    ownership moves: see `HandoffSender`
 *     old owner ◄──resend─── new owner    only if the state is missing
 *     old owner ◄──receipt── new owner    the old owner frees its copy
 *
 * A handoff that is called off ends with `cancel` instead of the flip. Members of earlier releases know only
 * the parts, and answer every notice with `NO_HANDLER`.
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

  /** @throws GyreError as `Messenger.callInternal` does */
  async call(to: string, topic: string, body: Uint8Array, timeoutMs: number): Promise<StateReply> {
    const reply = await this.messenger.callInternal(to, topic, body, timeoutMs)
    return decodeSlotStateReply(reply) ?? { kept: false }
  }

  /** Sends a notice once. @throws GyreError as `Messenger.callInternal` does */
  ask(to: string, notice: StateNotice, timeoutMs: number = STATE_CALL_MS): Promise<StateReply> {
    return this.call(to, this.noticeTopic, encodeStateNotice(notice), timeoutMs)
  }

  /** Sends a notice, and retries for a few seconds while the member is alive. Never rejects. */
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
