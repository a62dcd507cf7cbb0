import { badOption } from '../../../base/error.js'
import type { PeerClock } from '../../../index.js'
import { checkGroup } from '../../definition/task-limits.js'
import { EMPTY_BOOK, type RuleBook, type RuleEdit, editRules, isRuleBook } from './rule-book.js'
import type { RuleTable } from './rule-table.js'

const KEY = 'gyre:rules'
/** Every host receives the whole book after each change. */
const MAX_BOOK_BYTES = 65_536
/** The number of failed reads, between which the store has worked, that prove a rejection of the table. */
const REJECTIONS = 4

interface RuleKeeperDeps {
  readonly clock: PeerClock
  readonly table: RuleTable
  /** Resolves with whether the store works, so that a failed read may concern only the table of rules. */
  readonly mayBeRejected: (error: unknown) => Promise<boolean>
  /** Called after `book` or `state` has changed. */
  readonly changed: () => void
}

/** Keeps a host's copy of the stored rules, and writes that copy back if the store has lost it. */
export class RuleKeeper {
  book: RuleBook = EMPTY_BOOK
  /** No task may start while the rules are `unread`. */
  state: 'unread' | 'read' | 'rejected' = 'unread'
  private readonly deps: RuleKeeperDeps

  constructor(deps: RuleKeeperDeps) {
    this.deps = deps
  }

  /** Accepts a book unless this host has a newer one. */
  adopt(book: RuleBook, state: RuleKeeper['state'] = this.state): void {
    const isNewer = book.revision > this.book.revision
    if (!isNewer && state === this.state) return
    if (isNewer) this.book = book
    this.state = state
    this.deps.changed()
  }

  /**
   * Compares this host's book with the store's, and replaces the older one.
   * @throws the error of the store
   */
  async refresh(): Promise<void> {
    for (let failures = 1; ; failures++) {
      try {
        return await this.deps.table.update(KEY, (value) => {
          const stored = isRuleBook(value) ? value : EMPTY_BOOK
          this.adopt(stored, 'read')
          return stored.revision < this.book.revision ? this.book : undefined
        })
      } catch (error) {
        if (this.state !== 'unread') throw error
        if (failures < REJECTIONS && (await this.deps.mayBeRejected(error))) continue
        if (failures === REJECTIONS && this.state === 'unread') this.adopt(EMPTY_BOOK, 'rejected')
        throw error
      }
    }
  }

  /**
   * Stores an edit, and resolves with whether it has changed a rule.
   * @throws GyreError `BAD_OPTION`, or the error of the store
   */
  async edit(edit: RuleEdit): Promise<boolean> {
    const { clock, table } = this.deps
    let [book, isChanged] = [EMPTY_BOOK, false]
    await table.update(KEY, (value) => {
      const old = isRuleBook(value) && value.revision >= this.book.revision ? value : this.book
      const rules = editRules(old.rules, edit, Math.floor(clock.wallMs()))
      isChanged = rules !== old.rules
      if (rules.length > old.rules.length && (edit.name ?? edit.group) !== undefined) {
        checkGroup('the rule was not stored', edit.group)
        checkSize(rules)
      }
      // A time as the revision ranks an edit of a restored book above the books that the restore has lost.
      // An edit without a change is written too, because only a commit proves that the load was current.
      return (book = { revision: Math.max(old.revision + 1, Math.floor(clock.wallMs())), rules })
    })
    this.adopt(book, 'read')
    return isChanged
  }
}

function checkSize(rules: RuleBook['rules']): void {
  if (Buffer.byteLength(JSON.stringify(rules)) <= MAX_BOOK_BYTES) return
  throw badOption(`the rules would exceed ${MAX_BOOK_BYTES} bytes; remove other rules first`)
}
