import { CrashLimit } from '../../../lib/base/load/crash-limit.js'
import { RetryLoop } from '../../../lib/entities/calls/retry-loop.js'
import { EntityHost } from '../../../lib/entities/host/entity-host.js'
import type { WorkSupervisor } from '../../../lib/entities/host/work-supervisor.js'
import { Turn } from '../../../lib/entities/turns/turn.js'
import { MessageWorker } from '../../../lib/entities/work/message-worker.js'
import { WakeScheduler } from '../../../lib/entities/work/wake-scheduler.js'
import { type Plant, replace } from './plant.js'

const finds = ['entities-isolation']

/** One bug for each main rule that keeps a misbehaving entity from harming the other keys. */
export const ISOLATION_PLANTS: readonly Plant[] = [
  {
    name: 'contains-no-errors',
    says: 'a stray error from a turn ends its process',
    finds,
    plant: () => replace(Turn, 'judgeStrayError', () => () => 'fatal'),
  },
  {
    name: 'ignores-crashes',
    says: 'a call is retried however many of its owners have died',
    finds,
    plant: () => replace(CrashLimit, 'allows', () => () => true),
  },
  {
    name: 'counts-no-attempts',
    says: 'a new owner runs an inherited alarm without counting the attempt',
    finds,
    plant: () => replace(EntityHost, 'predatesOwnership', () => () => false),
  },
  {
    name: 'reruns-without-backoff',
    says: 'the delay before a method runs again stops growing',
    finds,
    plant: () => {
      return replace(RetryLoop, 'retry', (retry) => {
        return function (...args) {
          this['runs'] = Math.min(this['runs'], 2)
          retry.call(this, ...args)
        }
      })
    },
  },
  {
    name: 'hides-failures',
    says: 'background work fails without a fault',
    finds,
    plant: () => replace(EntityHost, 'fault', () => () => undefined),
  },
  {
    name: 'polls-wait-for-alarms',
    says: 'a member does not look for due alarms while another alarm is running',
    finds,
    plant: () => {
      return replace(WakeScheduler, 'wakeDue', (wakeDue) => {
        return async function (until) {
          const { alarmPools } = this['deps'].work as WorkSupervisor
          if (alarmPools.shared.running === 0) await wakeDue.call(this, until)
        }
      })
    },
  },
  {
    name: 'sends-small-batches',
    says: 'an outbox is rewritten after every few messages',
    finds,
    plant: () => {
      return replace(MessageWorker, 'nextBatch', (nextBatch) => {
        return function () {
          return nextBatch.call(this).slice(0, 32)
        }
      })
    },
  },
]
