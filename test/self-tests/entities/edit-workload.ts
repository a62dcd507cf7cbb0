import type { Cluster } from '../../../lib/cluster/index.js'
import type { Entities } from '../../../lib/entities/index.js'
import { History } from '../../../sim/histories/history.js'
import { unexplained } from '../../../sim/histories/linearizable.js'
import { EDITS, type Edit, type EditResult } from './edit-model.js'
import type { EditedJournal } from './edited-journal.js'
import { Journal } from './journal.js'
import { importJournal } from './journal-import.js'
import type { Expectation } from './loss-audit.js'
import type { EditKind } from './procedure-plan.js'
import { oneOf } from './workload.js'

/** The journals that an operator edits. */
export const EDITED_KEYS: readonly string[] = Array.from({ length: 24 }, (_, at) => `edited-${at}`)

/** The member through which the operator works. */
interface Gateway {
  readonly cluster: Cluster
  readonly journals: Entities<EditedJournal>
}

/**
 * Repairs and imports journals between calls, and checks that the histories are linearizable. Each
 * key is edited once and then rests, so that no later edit hides the effect of a late request.
 */
export class EditWorkload {
  /** The errors of the operations that have failed. */
  readonly failures: unknown[] = []
  private ticks = 0
  private readonly history = new History<Edit, EditResult>(() => ++this.ticks)
  private readonly unread = new Set<string>()

  /** The keys that have been used so far. */
  get keys(): string[] {
    return [...new Set(this.history.operations.map(({ key }) => key))]
  }

  /** Creates half of the journals, because an edit that finds nothing must be fenced too. */
  async prepare(gateway: Gateway, kind: EditKind): Promise<void> {
    const keys = EDITED_KEYS.filter((_, index) => index % 2 === 0)
    await Promise.all(keys.map((key) => this.write(gateway, key, kind)))
  }

  /** Edits a journal, and then makes changes that a repetition of the edit would undo. */
  async edit(gateway: Gateway, key: string, kind: EditKind): Promise<void> {
    const concurrent = Math.random() < 0.3 ? this.record(gateway, key, 'swap') : undefined
    await Promise.all([concurrent, this.record(gateway, key, kind)])
    // These edits replace the whole record, but must keep the receipt of the first edit.
    if (Math.random() < 0.5) await this.record(gateway, key, oneOf(['overwrite', 'delete']))
    if (kind === 'import' && Math.random() < 0.7) await this.record(gateway, key, 'delete')
    else await this.write(gateway, key, kind)
  }

  /** Observes the value and the work of each journal. Returns whether all have responded. */
  async readAll(gateway: Gateway): Promise<boolean> {
    const read = async (key: string): Promise<void> => {
      const value = await this.record(gateway, key, 'swap')
      const hadWork = await this.record(gateway, key, 'cancel')
      if (value !== undefined && hadWork !== undefined) this.unread.delete(key)
    }
    await Promise.all([...this.unread].map(read))
    return this.unread.size === 0
  }

  /** Describes the first history that is not linearizable. Call this method after `readAll`. */
  findViolation(expectationFor: (key: string) => Expectation): string | undefined {
    const all = this.history.operations.filter(({ key }) => expectationFor(key) === 'linearizable')
    const found = unexplained(all, EDITS)
    if (found === undefined) return undefined
    const steps = [found.odd, ...found.explained].map(({ input, output }) => {
      return `${input.value} returned ${JSON.stringify(output)}`
    })
    return `the history of "${found.key}" is not linearizable: ${steps.shift()} after [${steps}]`
  }

  /** Gives an edit of this kind something to change. */
  private write(gateway: Gateway, key: string, kind: EditKind): Promise<unknown> {
    if (targetOf(key) === 'messages') return this.record(gateway, key, 'queue')
    const backsOff = kind === 'retry' && targetOf(key) === 'alarm' && Math.random() < 0.8
    return this.record(gateway, key, backsOff ? 'back off' : 'schedule')
  }

  private record(gateway: Gateway, key: string, kind: Edit['kind']): Promise<unknown> {
    const edit = { kind, value: `${kind}-${++this.ticks}` }
    const hadNoEffect = (error: unknown): boolean => {
      this.failures.push(error)
      return String(error).includes('has not taken effect')
    }
    this.unread.add(key)
    return this.history.call(0, key, edit, () => perform(gateway, key, edit), hadNoEffect)
  }
}

/** Returns the kind of work that a journal can have. Tasks are rare, because they wait for each other. */
function targetOf(key: string): string {
  return ['tasks', 'messages', 'messages'][EDITED_KEYS.indexOf(key)] ?? 'alarm'
}

async function perform(gateway: Gateway, key: string, { kind, value }: Edit): Promise<EditResult> {
  const { cluster, journals } = gateway
  const state = { ...new Journal().state, value }
  switch (kind) {
    case 'swap':
      return journals.get(key).swap(value)
    case 'schedule':
      return journals.get(key).schedule(targetOf(key), value)
    case 'retry':
    case 'delete':
      return (await journals.repair(key, { action: kind })).changed
    case 'cancel':
      return (await journals.repair(key, { action: kind, target: targetOf(key) })).changed
    case 'replace':
      return (await journals.repair(key, { action: kind, state, overwrite: true })).changed
    default:
      return importJournal(cluster, key, kind, state)
  }
}
