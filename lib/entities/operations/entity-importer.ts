import { badOption, errorMessage } from '../../base/error.js'
import { textBytes } from '../../base/load/memory-account.js'
import {
  type ClusterRing,
  type Route,
  type RoutedRequest,
  type SlotContext,
  json,
} from '../../index.js'
import {
  type Importer,
  type RecordParts,
  type SavedEntity,
  type WriteMode,
  checkWrite,
} from '../backups/index.js'
import { type Outcome, entityName } from '../calls/call.js'
import { transientCallerId } from '../calls/call-sequence.js'
import { failureOf } from '../calls/failure.js'
import type { EntityHost } from '../host/entity-host.js'
import { awaitStoreOperation } from '../host/store-operation.js'
import { reserveLogs } from '../logs/log-backups.js'
import { rowOf } from '../records/entity-record.js'
import { checkRecordLimits } from '../records/record-normalizer.js'
import { parseRecord } from '../records/record-parser.js'
import type { EntityRow } from '../stores/entity-store.js'
import { applyImport, isKept } from './import-changes.js'
import { type AttemptInfo, type OwnerResponse, retryOnOwner } from './owner-requests.js'
import { EDITED, type Edit, applyEdit, commitEdit, responseTo } from './record-edit.js'

const IMPORT_ROUTE = 'gyre:import'

type ImportRequest = readonly [
  entity: SavedEntity,
  mode: WriteMode,
  identity: AttemptInfo & { readonly id: string },
]
type ImportResponse = OwnerResponse<boolean>
type Context = Omit<RoutedRequest, 'body'>

/** Sends imported records to their owners, which commit them as they commit repairs. */
export class EntityImporter implements Importer {
  private readonly ring: ClusterRing
  private readonly host: EntityHost
  private readonly parts: RecordParts
  private readonly route: Route<ImportRequest, ImportResponse>
  private readonly idPrefix = transientCallerId()
  private writes = 0

  /** Serves the requests of other members until the ring closes. */
  constructor(ring: ClusterRing, host: EntityHost, parts: RecordParts) {
    this.ring = ring
    this.host = host
    this.parts = parts
    this.route = ring.route(IMPORT_ROUTE, json())
    const options = { idempotent: true, reportErrors: false }
    this.route.handle((request) => this.serve(request.body, request), options)
  }

  write(entity: SavedEntity, mode: WriteMode): Promise<boolean> {
    const { key } = entity
    const id = `${this.idPrefix}${(++this.writes).toString(36)}`
    return retryOnOwner(this.ring, this.problemOf(key), (info, timeoutMs) => {
      return this.route.forward(key, [entity, mode, { id, ...info }], { timeoutMs })
    })
  }

  /** A reservation needs no receipt, because a repetition only schedules the deletion of unused ids. */
  async reserve(
    { key, data }: SavedEntity,
    mode: WriteMode,
    context: Context,
  ): Promise<SavedEntity | undefined> {
    const excess = excessOf(data)
    if (excess !== undefined) throw excess
    let reserved: SavedEntity | undefined
    const change: Edit['change'] = (draft, wallMs) => {
      reserved = undefined
      if (isKept(draft, mode)) return EDITED.skipped
      const imported = parseRecord(data)
      reserveLogs(draft.record, imported, wallMs)
      reserved = { key, data: (rowOf(imported, '') as EntityRow).data }
      return EDITED.changed
    }
    await retryOnOwner(this.ring, this.problemOf(key), () => {
      context.signal.throwIfAborted()
      return responseTo(this.ring, this.commit(key, { kind: 'import', change }, context.own))
    })
    return reserved
  }

  private async serve(
    [received, mode, identity]: ImportRequest,
    context: Context,
  ): Promise<ImportResponse> {
    const entity = this.parts.assemble(received)
    checkWrite(entity, mode)
    const { key, data } = entity
    const excess = excessOf(data)
    if (excess !== undefined) return failureOf(excess)
    const change: Edit['change'] = (draft, now) => {
      const imported = parseRecord(data)
      // The floors of a sequence that continued would make the receivers reject these messages.
      for (const message of imported.outbox) this.host.sequence.abandon(message)
      return applyImport(draft, imported, mode, now)
    }
    // The route also repeats requests, of which the requester learns only from this response.
    const isRepeated = identity.isRepeated || context.attempt !== 1
    const { id, startedAt } = identity
    const bytes = mode === 'wake' ? 0 : textBytes(data)
    const edit: Edit = { kind: 'import', id, startedAt, isRepeated, bytes, change }
    const response = await responseTo(this.ring, this.commit(key, edit, context.own))
    return isRepeated && 'retry' in response ? { ...response, mayHaveRun: true } : response
  }

  private async commit(key: string, edit: Edit, own: SlotContext): Promise<Outcome> {
    const { host } = this
    // If the preview fails, the lane meets the same failure, and reports it.
    const preview = host.laneOf(key) ? await this.preview(key, edit).catch(() => {}) : undefined
    const outcome = preview ?? (await commitEdit(host, key, edit, own))
    // A large import would otherwise displace the active entities.
    host.evict(key)
    return outcome
  }

  /** Resolves with the outcome if the edit writes nothing, and so need not roll back a running turn. */
  private async preview(key: string, edit: Edit): Promise<Outcome | undefined> {
    const { host } = this
    const row = await awaitStoreOperation(host, () => host.table.load(key))
    const { outcome, isDirty } = applyEdit(edit, row, host.wallMs())
    if (isDirty) return undefined
    // The comparison rejects if this member's copy is no longer authoritative.
    await awaitStoreOperation(host, () => host.table.commit(key, row?.etag))
    return outcome
  }

  private problemOf(key: string): () => string {
    return () => `cannot import ${entityName(this.ring.name, key)}`
  }
}

function excessOf(data: string): Error | undefined {
  try {
    return void checkRecordLimits(data)
  } catch (error) {
    return badOption(errorMessage(error))
  }
}
