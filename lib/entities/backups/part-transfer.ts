import { errorMessage } from '../../base/error.js'
import type { SavedEntity } from './backup-format.js'
import type { BackupEndpoint } from './backup-service.js'
import { exceeds, split } from './record-parts.js'

/** The largest entity that fits into one request. */
const MAX_WHOLE_BYTES = 8 * 1_024 * 1_024 - 4_096
/** How often an export requests a large record again, because its transfer was interrupted. */
const MAX_RELOADS = 3

/** Returns an endpoint that accepts and returns records of any size. See `RecordParts`. */
export function withLargeRecords(endpoint: BackupEndpoint): BackupEndpoint {
  return {
    describe: () => endpoint.describe(),
    async read(request) {
      const { entities, cursor, ...rest } = await endpoint.read({ ...request, acceptsParts: true })
      const whole = await Promise.all(entities.map((one) => downloadOrReload(endpoint, one)))
      return { entities: whole.filter((one) => one !== undefined), cursor, ...rest }
    },
    async write({ entities, mode }) {
      return endpoint.write({
        entities: await Promise.all(entities.map((one) => upload(endpoint, one))),
        mode,
      })
    },
    async pages(request) {
      const record = request.action === 'reserve' && (await upload(endpoint, request))
      const { pages, entity } = await endpoint.pages({ ...request, ...record, acceptsParts: true })
      const fetch = request.action === 'reload' ? downloadOrReload : download
      return { pages, entity: entity && (await fetch(endpoint, entity)) }
    },
  }
}

/**
 * Parts are downloaded from the key's owner, which lacks them if the slot has moved or if another member
 * has read the record. Resolves with undefined if the entity has been deleted meanwhile.
 */
async function downloadOrReload(
  source: BackupEndpoint,
  entity: SavedEntity,
  reloads: number = 0,
): Promise<SavedEntity | undefined> {
  try {
    return await download(source, entity)
  } catch (error) {
    if (reloads === MAX_RELOADS) throw error
    const reloaded = await source.pages({ action: 'reload', key: entity.key, acceptsParts: true })
    return reloaded.entity && downloadOrReload(source, reloaded.entity, reloads + 1)
  }
}

async function download(source: BackupEndpoint, entity: SavedEntity): Promise<SavedEntity> {
  const { key, wakeAt, parts } = entity
  if (parts === undefined) return entity
  const received: Buffer[] = []
  for (let index = 0; index < parts.count; index++) {
    const { part } = await source.pages({ action: 'download', key, id: parts.id, index })
    received.push(Buffer.from(part as string, 'base64'))
  }
  return { key, data: String(Buffer.concat(received)), wakeAt }
}

async function upload(target: BackupEndpoint, entity: SavedEntity): Promise<SavedEntity> {
  if (!exceeds(entity, MAX_WHOLE_BYTES)) return entity
  const [parts, reference] = split(entity)
  const { key } = entity
  try {
    for (const [index, part] of parts.entries()) {
      await target.pages({
        action: 'upload',
        key,
        id: reference.parts.id,
        index,
        part: part.toString('base64'),
      })
    }
  } catch (cause) {
    const problem = `cannot send the large record of ${JSON.stringify(key)}: ${errorMessage(cause)}`
    throw new Error(problem, { cause })
  }
  return reference
}
