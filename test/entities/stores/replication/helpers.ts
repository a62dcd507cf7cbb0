import {
  type Loss,
  type Membership,
  type Message,
  newOperation,
  type Operation,
  Replica,
  type Row,
  type Space,
} from '../../../../lib/entities/stores/replication/index.js'
import { NO_MEMBERSHIP } from '../../../../lib/entities/stores/replication/view.js'

export interface Packet {
  readonly from: string
  readonly to: string
  readonly message: Message
}

interface GroupOptions {
  readonly slots?: number
  readonly backups?: number
  readonly minMembers?: number
  readonly space?: Space
  readonly batchesJoins?: boolean
}

/** Returns a row whose etag and data are both `etag`. */
export function rowOf(etag: string, wakeAt?: number): Row {
  return wakeAt === undefined ? { etag, data: etag } : { etag, data: etag, wakeAt }
}

/** Replicas that are connected by a network which the test controls. */
export class Group {
  readonly replicas = new Map<string, Replica>()
  readonly finished = new Set<Operation>()
  readonly losses: (Loss & { readonly by: string })[] = []
  packets: Packet[] = []
  /** Packets for which this function returns true stay in `packets` during `run`. */
  isHeld: (packet: Packet) => boolean = () => false
  private readonly options: GroupOptions & Record<'slots' | 'backups' | 'minMembers', number>

  constructor(names: string, options: GroupOptions = {}) {
    this.options = { slots: 1, backups: 1, minMembers: 2, ...options }
    for (const name of names) this.add(name)
  }

  /** Creates a group that has agreed on its first view. */
  static started(names: string, options?: GroupOptions): Group {
    return new Group(names, options).see(names).run()
  }

  add(name: string): this {
    this.replicas.set(name, new Replica({ name, ...this.options }))
    return this
  }

  kill(names: string): this {
    for (const name of names) this.replicas.delete(name)
    return this
  }

  at(name: string): Replica {
    return this.replicas.get(name) as Replica
  }

  /** The holders of slot 0 in a replica's view, followed by a plus sign and the learners if any. */
  assignment(name: string): string | undefined {
    const slot = this.at(name).view?.slots[0]
    return slot && [slot.holders.join(''), slot.learners.join('')].filter(Boolean).join('+')
  }

  /** Tells `observers` that `live` are running. Slot `n` prefers the hosts from the `n`th on. */
  see(live: string, changes: Partial<Membership> = {}, observers: string = live): this {
    const { slots, backups } = this.options
    const hosts = changes.hosts ?? [...live].filter((name) => !changes.leaving?.includes(name))
    const targets = Array.from({ length: slots }, (_, slot) => {
      return hosts.map((_name, rank) => hosts[(slot + rank) % hosts.length]).slice(0, backups + 1)
    })
    const defaults = { ...NO_MEMBERSHIP, startedAt: 1 }
    for (const name of observers) {
      this.at(name).setMembership({ ...defaults, live: [...live], hosts, targets, ...changes })
    }
    return this
  }

  commit(name: string, etag: string | undefined, row?: Row | null, key = 'k'): Operation {
    return this.execute(name, newOperation('commit', 0, key, etag, row))
  }

  load(name: string, key = 'k'): Operation {
    return this.execute(name, newOperation('load', 0, key))
  }

  execute(name: string, operation: Operation): Operation {
    this.finished.delete(operation)
    this.at(name).execute(operation)
    return operation
  }

  /** Runs the network, and returns the outcome of an operation. */
  outcome(operation: Operation): string {
    this.run()
    return this.finished.has(operation) ? operation.outcome : 'pending'
  }

  /** Loads a key on a replica, and returns its etag, or the outcome if the load did not succeed. */
  read(name: string, key = 'k'): string | undefined {
    const operation = this.load(name, key)
    const outcome = this.outcome(operation)
    return outcome === 'done' ? operation.found?.etag : outcome
  }

  /** Holds all packets between `side` and the other replicas. */
  partition(side: string): this {
    this.isHeld = ({ from, to }) => side.includes(from) !== side.includes(to)
    return this
  }

  heal(): this {
    this.isHeld = () => false
    return this
  }

  sync(): this {
    for (const replica of this.replicas.values()) replica.sync()
    return this.run()
  }

  /** Delivers packets until only held packets remain. */
  run(): this {
    for (let count = 0; count < 100_000; count++) {
      this.collect()
      const index = this.packets.findIndex((packet) => !this.isHeld(packet))
      if (index < 0) return this
      this.deliver(this.packets.splice(index, 1)[0])
    }
    throw new Error('the replicas keep sending messages')
  }

  deliver({ from, to, message }: Packet): void {
    const response = this.replicas.get(to)?.receive(from, message)
    if (response !== undefined) this.packets.push({ from: to, to: from, message: response })
  }

  /** Empties the outboxes. */
  collect(): void {
    for (const [from, replica] of this.replicas) {
      if (replica.needsFlush) replica.flush()
      const { messages, finished, losses } = replica.outbox
      for (const { to, message } of messages.splice(0)) this.packets.push({ from, to, message })
      for (const operation of finished.splice(0)) this.finished.add(operation)
      for (const loss of losses.splice(0)) this.losses.push({ ...loss, by: from })
    }
  }
}
