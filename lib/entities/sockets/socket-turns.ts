import { GyreError, badOption } from '../../base/error.js'
import { rejectOtherCopy } from '../../base/package-copies.js'
import { ReportThrottle } from '../../base/report-throttle.js'
import type { ClusterRing, SlotContext } from '../../index.js'
import { type Call, FLAG, type Outcome, checkKey, entityName, isRetry } from '../calls/call.js'
import { CallSequence } from '../calls/call-sequence.js'
import { retryUntil } from '../calls/retry-loop.js'
import { type Receiver, receivers } from '../client/stub-factory.js'
import { CLOSE_CODE, type Connection, type SocketEvent } from './connection.js'
import { SocketHandoff } from './socket-handoff.js'
import type { SocketRegistry } from './socket-registry.js'

const REPORT_INTERVAL_MS = 30_000

interface EntityType extends Receiver {
  readonly ring: ClusterRing
  readonly host: {
    readonly sockets: SocketRegistry
    readonly handoffs: { protect(slot: number): () => void }
    serveEvent(call: Call, event: SocketEvent, own: SlotContext): Promise<Outcome>
  }
}

/** @internal Runs the events of a type's WebSockets and watchers as turns. */
export class SocketTurns {
  readonly timeoutMs: number
  private readonly type: EntityType
  private readonly sequence = new CallSequence()
  private readonly dropReports = new ReportThrottle(REPORT_INTERVAL_MS)

  /** @throws GyreError `BAD_OPTION` unless `entities` is a result of `entities()` */
  constructor(entities: object) {
    rejectOtherCopy(entities, 'entitySockets: the entities are from')
    const type = receivers.get(entities) as EntityType | undefined
    if (type === undefined) throw badOption('entitySockets: expected the result of entities()')
    this.type = type
    this.timeoutMs = type.definition.timeoutMs
  }

  /** @throws GyreError `BAD_KEY` */
  checkKey(key: unknown): string {
    checkKey(this.type.definition.name, key)
    return key as string
  }

  /**
   * Runs the handler of an event at most once. If the handler is not known to be committed, closes
   * the connection and resolves with the reason instead of a string. Never rejects. Once `isTooLate`
   * returns true, the handler no longer starts, even if it is already waiting behind other turns.
   */
  async run(
    key: string,
    event: SocketEvent,
    own: SlotContext,
    isTooLate?: () => boolean,
  ): Promise<Outcome> {
    const { clock } = this.type.ring.peers
    const endsAt = clock.now() + this.timeoutMs
    const ticket = this.sequence.take(key)
    const { caller, seq, floor, rootFloor } = ticket
    const identity = { caller, seq, step: '', floor, rootFloor, flags: FLAG.message, startedAt: 0 }
    const finished = ticket.summarise()
    const call = { finished, key, method: event.method, args: [], chain: [], ...identity }
    const context = isTooLate === undefined ? own : restrict(own, isTooLate)
    const outcome = await retryUntil({
      clock,
      endsAt,
      attempt: () => {
        return this.type.host.serveEvent({ ...call, leftMs: endsAt - clock.now() }, event, context)
      },
      mayRetry: ({ mayHaveRun, isBusy }) => {
        // A watcher retries by itself, and must learn that the owner is busy rather than stuck.
        if (isBusy && event.method === 'onConnect' && event.connection.receivesError) return false
        return !mayHaveRun && !isLost(own) && !isTooLate?.()
      },
    })
    ticket.finish()
    if (typeof outcome !== 'string') {
      event.connection.close(isRetry(outcome) ? CLOSE_CODE.restart : CLOSE_CODE.internalError, '')
    }
    return outcome
  }

  /** Makes the handoff of a key's slot wait for the messages of one connection. */
  startHandoff(key: string): SocketHandoff {
    const { definition, host, ring } = this.type
    const limitMs = definition.isDrainMsSet ? definition.drainMs : Infinity
    const protectTurns = (): (() => void) => host.handoffs.protect(ring.slotOf(key))
    return new SocketHandoff({ ring, key, limitMs, protectTurns })
  }

  /** Reports that a handoff could not wait for all messages of a client. */
  reportDropped(key: string): void {
    const { definition, ring } = this.type
    if (!this.dropReports.admit(ring.peers.clock.now())) return
    const problem = `messages from a WebSocket client of ${entityName(definition.name, key)} were dropped`
    const reason = 'the entity could not run them before it moved'
    const advice = 'make onMessage faster, or increase leaveMs, and ring.drainMs if you have set it'
    ring.peers.fault(new GyreError('MESSAGES_LOST', `${problem}, because ${reason}; ${advice}`))
  }

  /** Removes a closed connection from its entity, even if its last turn could not run. */
  forget(key: string, connection: Connection): void {
    this.type.host.sockets.delete(key, connection)
  }
}

/** After a pause of the process, `check` is false until the member knows that it still owns the slot. */
function isLost(own: SlotContext): boolean {
  return !own.check() && own.signal.aborted
}

/** Returns a context that no longer permits work once `isTooLate` returns true. */
function restrict(own: SlotContext, isTooLate: () => boolean): SlotContext {
  const { slot, term, token, signal, moving } = own
  return { slot, term, token, signal, moving, check: () => !isTooLate() && own.check() }
}
