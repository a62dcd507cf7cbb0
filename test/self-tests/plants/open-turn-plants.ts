import { EntityLane } from '../../../lib/entities/host/entity-lane.js'
import { RunningTurn } from '../../../lib/entities/host/running-turn.js'
import { type Plant, replace } from './plant.js'

/** Bugs through which a repeated turn forgets the nested changes of its interrupted attempt. */
export const OPEN_TURN_PLANTS: readonly Plant[] = [
  {
    name: 'lists-no-calls',
    says: 'a turn does not list its nested calls in its record',
    finds: ['entities-orders'],
    plant: () => replace(RunningTurn, 'list', () => () => false),
  },
  {
    name: 'holds-no-turns',
    says: 'other turns do not wait for the repetition of an interrupted turn',
    finds: ['entities-orders'],
    plant: () => {
      return replace(EntityLane, 'holdBack', () => {
        return function (job, record) {
          this['runTurn'](job, record, this['host'].now())
        }
      })
    },
  },
]
