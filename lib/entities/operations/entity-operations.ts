import { errorMessage } from '../../base/error.js'
import type { Cluster, ClusterRing } from '../../index.js'
import { addOperations, limitStoreTime } from '../backups/index.js'
import { type Outcome, checkKey, entityName } from '../calls/call.js'
import { failureOf } from '../calls/failure.js'
import type {
  EntityDetails,
  EntityRepair,
  EntityRepairResult,
} from '../definition/operation-types.js'
import type { EntityHost } from '../host/entity-host.js'
import { type EntityRecord, rowOf } from '../records/entity-record.js'
import type { EntityRow } from '../stores/entity-store.js'
import { describeRow } from './entity-details.js'
import { KeyListing } from './key-listing.js'
import { OwnerRequests, type OwnerResponse } from './owner-requests.js'
import { type Repair, applyRepair, prepareRepair } from './repair.js'

interface InspectRequest {
  readonly key: string
}

interface RepairRequest extends InspectRequest {
  readonly repair: Repair
}

/** Lists, inspects and repairs the entities of one type, for application code and the admin server. */
export class EntityOperations {
  readonly listing: KeyListing
  private readonly cluster: Cluster
  private readonly ring: ClusterRing
  private readonly host: EntityHost
  private readonly inspections: OwnerRequests<InspectRequest, EntityDetails>
  private readonly repairs: OwnerRequests<RepairRequest, EntityRepairResult>

  /** Serves the requests of other members and of the admin server until the ring closes. */
  constructor(cluster: Cluster, ring: ClusterRing, host: EntityHost) {
    this.cluster = cluster
    this.ring = ring
    this.host = host
    this.listing = new KeyListing(ring, host.table)
    this.inspections = new OwnerRequests(ring, 'entities.inspect', this.inspectOnOwner)
    this.repairs = new OwnerRequests(ring, 'entities.repair', this.repairOnOwner)
    addOperations(cluster, ring, {
      keys: (request) => this.listing.page(request),
      inspect: ({ key }: InspectRequest) => this.inspect(key),
      repair: ({ key, ...repair }: InspectRequest & EntityRepair) => this.repair(key, repair),
    })
  }

  async inspect(key: string): Promise<EntityDetails> {
    const { name } = this.ring
    checkKey(name, key)
    return this.inspections.send({ key }, () => `cannot inspect ${entityName(name, key)}`)
  }

  async repair(key: string, request: EntityRepair): Promise<EntityRepairResult> {
    const { name } = this.ring
    checkKey(name, key)
    const repair = prepareRepair(this.host.definition, request)
    return this.repairs.send({ key, repair }, (mayHaveRun) => {
      const effect = mayHaveRun ? 'may or may not have taken effect' : 'has not taken effect'
      return `the repair of ${entityName(name, key)} failed, and ${effect}`
    })
  }

  private readonly inspectOnOwner = async ({
    key,
  }: InspectRequest): Promise<OwnerResponse<EntityDetails>> => {
    const { ring, host } = this
    if (!ring.owns(key)) return { retry: 'the entity is moving to another member' }
    let row: EntityRow | undefined
    try {
      row = await limitStoreTime(ring, host.table.load(key))
    } catch (error) {
      return { retry: `the store failed: ${errorMessage(error)}` }
    }
    const lastErrors = host.failures.list(key).map(({ kind, message, count, since, at }) => {
      return { kind, message, count, since, at }
    })
    const owner = { owner: this.cluster.id, ownerVersion: host.definition.version }
    return { result: { type: ring.name, key, ...owner, ...describeRow(row), lastErrors } }
  }

  private readonly repairOnOwner = async (
    { key, repair }: RepairRequest,
    by: string,
  ): Promise<OwnerResponse<EntityRepairResult>> => {
    const { host, ring } = this
    let changed = true
    const outcome = await this.rewrite(key, (row) => {
      const record = applyRepair(repair, row, host.wallMs())
      changed = record !== undefined
      // Throwing leaves the row as it is.
      if (record === undefined) throw new Error('there is nothing to change')
      return record
    })
    if (!changed) return { result: { changed } }
    if (typeof outcome !== 'string') return outcome
    const { action } = repair
    const target = 'target' in repair ? repair.target : ''
    const what = `${action} ${target}`.trim()
    const message = `repaired ${entityName(ring.name, key)} (${what}) as requested by member "${by}"`
    this.cluster.log('info', { event: 'repair', type: ring.name, key, action, target, by }, message)
    return { result: { changed } }
  }

  private async rewrite(
    key: string,
    change: (row: EntityRow | undefined) => EntityRecord,
  ): Promise<Outcome> {
    const { host, ring } = this
    if (!ring.owns(key)) return { retry: 'the entity is moving to another member' }
    try {
      const row = await host.table.load(key)
      let record: EntityRecord
      try {
        record = change(row)
      } catch (error) {
        return failureOf(error)
      }
      const isStored = await host.table.commit(key, row?.etag, rowOf(record, host.newEtag()))
      host.evict(key)
      return isStored ? '' : { retry: 'the entity keeps changing' }
    } catch (error) {
      return { retry: `the store failed: ${errorMessage(error)}`, mayHaveRun: true }
    }
  }
}
