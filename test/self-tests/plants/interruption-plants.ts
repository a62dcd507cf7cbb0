import { CrashLimit } from '../../../lib/base/load/crash-limit.js'
import { SocketVerifier } from '../../../lib/entities/sockets/socket-verifier.js'
import { TableHealth } from '../../../lib/entities/stores/memory/table-health.js'
import { type Plant, replace } from './plant.js'

/** One bug for each rule that lets entities survive the short absence of a member. */
export const INTERRUPTION_PLANTS: readonly Plant[] = [
  {
    name: 'blames-owners-when-isolated',
    says: 'an isolated member counts its lost attempts as crashes',
    finds: ['entities-interruptions'],
    plant: () => {
      return replace(CrashLimit, 'lost', (lost) => {
        return function (owner) {
          lost.call(this, owner)
        }
      })
    },
  },
  {
    name: 'trusts-idle-records',
    says: 'watched entities are not verified after a host has failed',
    finds: ['entities-interruptions'],
    plant: () => replace(SocketVerifier, 'tick', () => () => {}),
  },
  {
    name: 'ignores-paused-hosts',
    says: 'a leaving member does not wait for a host that has just been declared faulty',
    finds: ['entities-departures'],
    plant: () => replace(TableHealth, 'countUnsharedRows', () => () => 0),
  },
]
