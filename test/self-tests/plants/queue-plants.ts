import { MemoryAccount } from '../../../lib/base/load/memory-account.js'
import { CallErrors } from '../../../lib/entities/calls/call-errors.js'
import { EntityLane } from '../../../lib/entities/host/entity-lane.js'
import { Lookahead } from '../../../lib/entities/queues/lookahead.js'
import { RunDrain } from '../../../lib/entities/tasks/runner/run-drain.js'
import { overwrite, type Plant, replace } from './plant.js'

const finds = ['entities-queues']

/** Bugs that break the order of a queue, or lose or repeat its work. */
export const QUEUE_PLANTS: readonly Plant[] = [
  {
    name: 'starts-jobs-early',
    says: 'a job starts while the commit that ends its predecessor is still in flight',
    finds,
    plant: () => {
      return replace(EntityLane, 'commit', (commit) => {
        return function () {
          const [host, record] = [this['host'], this['record']]
          const hasPredecessor = (record?.logs?.waiting?.start ?? 0) > 0
          const work = { tasks: record?.tasks, logs: record?.logs }
          commit.call(this)
          if (hasPredecessor) host.work.confirmed(this.entity.key, work)
        }
      })
    },
  },
  {
    name: 'trusts-old-lookahead',
    says: 'an owner starts the jobs that it has read ahead, although the key has advanced without them',
    finds,
    plant: () => {
      return replace(Lookahead, 'take', (take) => {
        return function (key, taskId) {
          return take.call(this, key, this['keys'].get(key)?.taskId ?? taskId)
        }
      })
    },
  },
  {
    name: 'awaits-no-backups',
    says: 'work that has crashed its process restarts before the memory store has new backups',
    finds,
    plant: () => replace(MemoryAccount, 'awaitsBackups', () => () => false),
  },
  {
    name: 'keeps-no-errors',
    says: 'an id forgets an error on which a failed attempt has acted',
    finds,
    plant: () => replace(CallErrors, 'conclude', () => async () => undefined),
  },
  {
    name: 'aborts-last-jobs',
    says: 'the last hosts abort their jobs in a graceful stop',
    finds,
    plant: () => {
      return replace(RunDrain, 'drain', (drain) => {
        return function () {
          overwrite(this['deps'], { drainsLastHost: false })
          return drain.call(this)
        }
      })
    },
  },
]
