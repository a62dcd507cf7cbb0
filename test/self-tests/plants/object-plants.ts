import { SnapshotEntity } from '../../../lib/objects/stored/snapshot-entity.js'
import { type Plant, replace } from './plant.js'

/** Bugs that lose the changes of stored objects. */
export const OBJECT_PLANTS: readonly Plant[] = [
  {
    name: 'ignores-descent',
    says: 'the store accepts a save that does not descend from the stored snapshot',
    finds: ['stored-objects'],
    plant: () => {
      return replace(SnapshotEntity, 'write', (write) => {
        return function (next) {
          return write.call(this, next, this.read().version)
        }
      })
    },
  },
]
