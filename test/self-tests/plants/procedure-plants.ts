import { EntityHost } from '../../../lib/entities/host/entity-host.js'
import type { EntityRecord } from '../../../lib/entities/records/entity-record.js'
import { HostAdmission } from '../../../lib/entities/stores/admission/host-admission.js'
import { TableHealth } from '../../../lib/entities/stores/memory/table-health.js'
import { type Plant, replace } from './plant.js'

const finds = ['entities-procedures']

/** Lets `alter` change what a repair or an import is about to commit. */
function alterRewrites(
  kind: string,
  alter: (record: EntityRecord, outcome: unknown) => void,
): () => void {
  return replace(EntityHost, 'rewrite', (original) => {
    return function (key, rewrite, own) {
      const apply: typeof rewrite.apply = (row) => {
        const rewritten = rewrite.apply(row)
        if (rewrite.kind === kind && rewritten.record) alter(rewritten.record, rewritten.outcome)
        return rewritten
      }
      return original.call(this, key, { ...rewrite, apply }, own)
    }
  })
}

/** One bug for each rule that protects the data during a rollout, a repair or an import. */
export const PROCEDURE_PLANTS: readonly Plant[] = [
  {
    name: 'ignores-silent-seeds',
    says: 'a member without copies is ready although its seeds do not respond',
    finds,
    plant: () => replace(TableHealth, 'silenceObstacle', () => () => undefined),
  },
  {
    name: 'admits-every-host',
    says: 'a new host takes slots although its options are incompatible',
    finds,
    plant: () => replace(HostAdmission, 'findObstacle', () => () => undefined),
  },
  {
    name: 'ready-while-withheld',
    says: 'an incompatible host is ready, so the rollout continues',
    finds,
    plant: () => replace(HostAdmission, 'readiness', () => () => undefined),
  },
  {
    name: 'skips-idle-receipts',
    says: 'a repeated repair that finds nothing to change stores no receipt',
    finds,
    plant: () => {
      return alterRewrites('repair', (record, outcome) => {
        if (outcome !== '') record.receipts.pop()
      })
    },
  },
  {
    name: 'imports-without-receipt',
    says: 'an import stores no receipt',
    finds,
    plant: () => alterRewrites('import', (record) => record.receipts.pop()),
  },
  {
    name: 'import-erases-receipts',
    says: 'an import removes the receipts of earlier calls, repairs and imports',
    finds,
    plant: () => alterRewrites('import', (record) => (record.receipts = record.receipts.slice(-1))),
  },
]
