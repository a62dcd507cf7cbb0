import { EntityLane } from '../../../lib/entities/host/entity-lane.js'
import { CallSearch } from '../../../lib/entities/logs/call-search.js'
import { NestedCalls } from '../../../lib/entities/turns/nested-calls.js'
import { overwrite, type Plant, replace } from './plant.js'

const finds = ['entities-call-ids']

/** One bug for each place in which an entity could forget the id of a call. */
export const CALL_ID_PLANTS: readonly Plant[] = [
  {
    name: 'forgets-paged-ids',
    says: 'only the ids in the record are found',
    finds,
    plant: () => {
      return replace(CallSearch, 'examine', (examine) => {
        return function (entries) {
          return entries === this['calls']?.tail && examine.call(this, entries)
        }
      })
    },
  },
  {
    name: 'forgets-indexed-ids',
    says: 'a search does not read the index',
    finds,
    plant: () => {
      return replace(CallSearch, 'start', (start) => {
        return function (etag, finished) {
          const record = this['record']
          const { logs } = record
          record.logs &&= { ...logs, 'gyre:calls:0': undefined as never }
          start.call(this, etag, finished)
          record.logs = logs
        }
      })
    },
  },
  {
    name: 'forgets-thrown-errors',
    says: 'a call whose method has thrown leaves its id unused',
    finds,
    plant: () => {
      return replace(EntityLane, 'apply', (apply) => {
        return function (job, turn, record) {
          const { logs } = record
          apply.call(this, job, turn, record)
          if (typeof job.outcome !== 'string') record.logs = logs
        }
      })
    },
  },
  {
    name: 'destroys-ids',
    says: 'a destroyed entity forgets its ids',
    finds,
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
    name: 'nests-without-ids',
    says: 'the nested calls of a call with an id inherit no id',
    finds,
    plant: () => {
      return replace(NestedCalls, 'send', (sendNested) => {
        return function (send, origin, hasCrashed) {
          overwrite(origin, { callId: undefined })
          return sendNested.call(this, send, origin, hasCrashed)
        }
      })
    },
  },
]
