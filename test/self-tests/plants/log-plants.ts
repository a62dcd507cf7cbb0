import { EntityLane } from '../../../lib/entities/host/entity-lane.js'
import { LogTurn } from '../../../lib/entities/logs/log-turn.js'
import { PageStore } from '../../../lib/entities/logs/page-store.js'
import { MemoryTable } from '../../../lib/entities/stores/memory/memory-table.js'
import { overwrite, type Plant, replace } from './plant.js'

/** Lets an operation on a page report success, and runs it half a second later. */
function postpone<Args extends unknown[], Result>(operation: (...args: Args) => Promise<Result>) {
  return async function (this: PageStore, ...args: Args): Promise<Result> {
    setTimeout(() => operation.apply(this, args).catch(Boolean), 500)
    return undefined as Result
  }
}

/** One bug for each rule of logs. `finds` names a sweep that finds the bug. */
export const LOG_PLANTS: readonly Plant[] = [
  {
    name: 'names-unwritten-pages',
    says: 'a record names a page before the page has been written',
    finds: ['entities-database'],
    plant: () => replace(PageStore, 'write', postpone),
  },
  {
    name: 'forgets-pending-deletions',
    says: 'a deletion leaves the record before its pages have been deleted',
    finds: ['entities-database'],
    plant: () => replace(PageStore, 'delete', postpone),
  },
  {
    name: 'changes-pages-before-commit',
    says: 'pages are written and deleted for changes that have not been committed',
    finds: ['entities-database'],
    plant: () => {
      return replace(EntityLane, 'encode', (encode) => {
        return function (record) {
          if (record.logs !== undefined)
            this['host'].work.confirmed(this['entity'].key, { ...record })
          return encode.call(this, record)
        }
      })
    },
  },
  {
    name: 'reuses-log-ids',
    says: 'an entity that is created again uses the page keys of its predecessor',
    finds: ['entities-database'],
    plant: () => {
      return replace(LogTurn, 'apply', (apply) => {
        return function (record) {
          const isChanged = apply.call(this, record)
          if (isChanged) overwrite(record.logs!.log, { id: 'log' })
          return isChanged
        }
      })
    },
  },
  {
    name: 'destroys-only-the-record',
    says: 'the pages of a destroyed entity remain in the store',
    finds: ['entities-database'],
    plant: () => {
      return replace(EntityLane, 'change', (change) => {
        return function (turn, record, isAlarm) {
          if (turn.isDestroyed) record.logs = undefined
          return change.call(this, turn, record, isAlarm)
        }
      })
    },
  },
  {
    name: 'keeps-failed-appends',
    says: 'a method that throws keeps its changes to a log',
    finds: ['entities-database'],
    plant: () => {
      return replace(EntityLane, 'apply', (apply) => {
        return function (job, turn, record) {
          if (typeof job.outcome !== 'string' && record.state !== '') turn.applyParts(record)
          apply.call(this, job, turn, record)
        }
      })
    },
  },
  {
    name: 'scatters-pages',
    says: 'the memory store keeps a page in another slot than its entity',
    finds: ['entities-restarts'],
    plant: () => {
      return replace(MemoryTable, 'run', (run) => {
        return function (kind, key, etag, row) {
          return run.call(this, kind, key, etag, row)
        }
      })
    },
  },
]
