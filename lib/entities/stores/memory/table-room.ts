import { type MemoryAccount, SHORT_SHARE } from '../../../base/load/memory-account.js'
import type { AdapterProblem, AdapterStatus } from '../../../index.js'
import { type Membership, type Space, type View, isAssigned } from '../replication/index.js'
import type { Room, Shortage } from '../row-access.js'
import type { MemoryBoard, MemoryNote } from './memory-board.js'
import { listIds, parseName } from './replica-name.js'
import type { TableSettings } from './table-settings.js'

/** Backups fill a member only to this share of its limit, so that its slots can still grow a little. */
const BACKUP_SHARE = 0.95
/** A host is reported at this share of its limit, even if the other hosts have room. */
const WARNING_SHARE = 0.9
/** A yield may fill the other hosts to this share. The margin allows for uneven slots and stale notes. */
const YIELD_SHARE = 0.8
const HELP =
  'add members, raise their heap limit (--max-old-space-size or maxMemoryBytes), or delete entities'
const COMMITTING: Shortage = {
  reason: 'the memory store is nearly full, and must first commit other writes',
  isFull: false,
}

interface Source {
  readonly replica: { readonly name: string; readonly view: View | undefined }
  readonly membership: Membership
}

type Usage = Pick<MemoryNote, 'storedBytes' | 'limitBytes' | 'reserveBytes'>

/** Decides from the members' notes what one table may still store, and reports when that is little. */
export class TableRoom implements Room, Space {
  readonly account: MemoryAccount
  private readonly settings: TableSettings
  private readonly board: MemoryBoard
  private readonly source: Source

  constructor(settings: TableSettings, board: MemoryBoard, source: Source) {
    this.account = board.account
    this.settings = settings
    this.board = board
    this.source = source
  }

  get isTight(): boolean {
    return this.board.isTight
  }

  /** Until the leaving members have handed over their last copies, no backup may take their room. */
  roomOf(name: string, isLastCopy: boolean, hasStarted: boolean = false): number {
    const { board } = this
    const note = board.noteOf(name)
    if (note === undefined) return Infinity
    if (isLastCopy) return note.limitBytes + note.reserveBytes - note.storedBytes
    if (hasStarted) return note.limitBytes - note.storedBytes
    let bytes = BACKUP_SHARE * note.limitBytes - note.storedBytes
    for (const other of this.source.membership.leaving)
      bytes -= board.noteOf(other)?.lastCopyBytes ?? 0
    return bytes
  }

  grant(slot: number, bytes: number, reserveShare: number): Shortage | undefined {
    const { board, account } = this
    const leastRoom = Math.min(board.leastRoom, account.limitBytes - account.storedBytes)
    // Every host may be granting the same room at this moment.
    const demand = (board.grantedBytes + bytes) * this.source.membership.live.length
    const shortage = demand < leastRoom ? undefined : this.shortageOf(slot, demand, reserveShare)
    if (shortage === undefined) board.grantedBytes += bytes
    return shortage
  }

  release(bytes: number): void {
    this.board.grantedBytes -= bytes
  }

  /** Returns whether the other hosts have room for this member's rows, or still have room after a yield. */
  canSpare(others: readonly string[], hasYielded: boolean): boolean {
    const addedBytes = hasYielded ? 0 : this.account.storedBytes / others.length
    const share = hasYielded ? WARNING_SHARE : YIELD_SHARE
    return others.every((name) => {
      const note = this.board.noteOf(name)
      return note !== undefined && note.storedBytes + addedBytes < share * note.limitBytes
    })
  }

  status(): AdapterStatus {
    const { view } = this.source.replica
    const assignments = [...new Set(view?.slots)]
    const full = this.source.membership.live.filter((name) => {
      const usage = this.usageOf(name)
      const isFull = usage !== undefined && usage.storedBytes >= usage.limitBytes
      return isFull && assignments.some((one) => isAssigned(one, name))
    })
    const warning = view && this.warning()
    const problem = full.length > 0 ? this.fullProblem(full) : warning
    return {
      adapter: 'entities',
      name: this.settings.type,
      problems: problem ? [problem] : [],
    }
  }

  /** A write that starts below a limit may end above it, so only a member that is full refuses. */
  private shortageOf(slot: number, demand: number, reserveShare: number): Shortage | undefined {
    const { replica, membership } = this.source
    const { holders = [], learners = [] } = replica.view?.slots[slot] ?? {}
    let shortage: Shortage | undefined
    for (const name of [...holders, ...learners]) {
      const usage = membership.live.includes(name) ? this.usageOf(name) : undefined
      if (usage === undefined) continue
      const room = usage.limitBytes + reserveShare * usage.reserveBytes - usage.storedBytes
      if (room <= 0) return { reason: `${this.fullMessage(name)}; ${HELP}`, isFull: true }
      if (demand > room && this.board.grantedBytes > 0) shortage = COMMITTING
    }
    return shortage
  }

  private fullProblem([first, ...others]: readonly string[]): AdapterProblem {
    const more =
      others.length > 0 ? `, as ${others.length > 1 ? 'have' : 'has'} ${listIds(others)}` : ''
    return {
      code: 'MEMORY_FULL',
      message: this.fullMessage(first) + more,
      effect:
        'calls that would enlarge an entity on a full member fail with BUSY, and other work that would do so waits',
      help: HELP,
      urgent: true,
      alert: 'GyreMemoryFull',
    }
  }

  private fullMessage(name: string): string {
    const limit = formatBytes((this.usageOf(name) as Usage).limitBytes)
    return `the memory store of "${this.settings.type}" is full: member "${parseName(name).id}" has reached its memory limit of ${limit}`
  }

  private warning(): AdapterProblem | undefined {
    const { type, backups } = this.settings
    const { hosts } = this.source.membership
    const known = hosts.flatMap((name) => {
      const usage = this.usageOf(name)
      return usage && usage.limitBytes < Infinity ? [{ name, usage }] : []
    })
    if (known.length === 0) return undefined
    const { name, usage } = known.reduce((a, b) => (shareOf(b.usage) > shareOf(a.usage) ? b : a))
    const hasSpareHost = hosts.length > Math.max(2, backups + 1)
    const usages = known.map((one) => one.usage)
    const isExposed =
      hasSpareHost && known.length === hosts.length && !survivesLoss(usages, backups + 1)
    if (!isExposed && shareOf(usage) < (hasSpareHost ? WARNING_SHARE : SHORT_SHARE))
      return undefined
    const use = `member "${parseName(name).id}" stores ${formatBytes(usage.storedBytes)} of at most ${formatBytes(usage.limitBytes)}`
    const exposure = isExposed
      ? ', and after the loss of one host the others could not hold all copies'
      : ''
    return {
      code: 'MEMORY_LOW',
      message: `the memory store of "${type}" is short of memory: ${use}${exposure}`,
      effect:
        'a restart or a crash can leave slots without a backup, and the store refuses to grow at the limit',
      help: HELP,
      urgent: false,
      alert: 'GyreMemoryLow',
    }
  }

  private usageOf(name: string): Usage | undefined {
    return name === this.source.replica.name ? this.account : this.board.noteOf(name)
  }
}

/** Returns whether all copies would fit without the largest host. No host can hold a slot twice. */
function survivesLoss(hosts: readonly Usage[], copies: number): boolean {
  const total = hosts.reduce((sum, { storedBytes }) => sum + storedBytes, 0)
  const rooms = hosts.map(({ limitBytes }) => Math.min(BACKUP_SHARE * limitBytes, total / copies))
  const remaining = rooms.sort((a, b) => b - a).slice(1)
  return Math.ceil(remaining.reduce((sum, room) => sum + room, 0)) >= total
}

function shareOf({ storedBytes, limitBytes }: Usage): number {
  return storedBytes / Math.max(1, limitBytes)
}

function formatBytes(bytes: number): string {
  return `${(bytes / 2 ** 20).toFixed(1)} MiB`
}
