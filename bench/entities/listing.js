// The part of the entities benchmark that lists many keys.
import { sleep } from '../report.js'
import { withServers } from './servers.js'
import { withService } from './service.js'

/** The heap is measured between the stages, because a forced collection blocks the event loop. */
const STAGES = 4
/** A million keys would occupy at least twice as much. */
const MAX_RETAINED_BYTES = 12 * 2 ** 20

/** Lists all keys on one of three members, and measures the event loop and the heap of each member. */
export async function measureListing({ stores, ...settings }) {
  const results = {}
  for (const store of stores) {
    await withServers([store], async ([server]) => {
      if (server === undefined) return
      const options = { ...server, workload: 'rows' }
      results[store] = await withService(options, 3, (service) => listKeys(service, settings))
    })
  }
  return results
}

async function listKeys(service, { listedKeys: keys, maxBlockMs }) {
  const [lister] = service.members
  const written = (await service.callAll('writeRows', { keys })).reduce((a, b) => a + b)
  if (written !== keys) throw new Error(`only ${written} of ${keys} rows were written`)
  await lister.call('startListing', { keys })
  await service.callAll('longestBlock')
  const heapsBefore = await service.callAll('heapBytes')
  const result = { keys, ms: 0, blockMs: 0, blockCpuMs: 0, retainedBytes: 0 }
  for (let stage = 1; stage <= STAGES; stage++) {
    // A forced collection is not part of the listing, and can be long enough to cause a suspicion.
    await sleep(50)
    await service.stabilise()
    await service.callAll('longestBlock')
    const start = performance.now()
    const count = stage === STAGES ? undefined : Math.floor(keys / STAGES)
    Object.assign(result, await lister.call('continueListing', { count }))
    result.ms += performance.now() - start
    for (const { wallMs, cpuMs } of await service.callAll('longestBlock')) {
      result.blockMs = Math.max(result.blockMs, wallMs)
      result.blockCpuMs = Math.max(result.blockCpuMs, cpuMs)
    }
    const growth = (await service.callAll('heapBytes')).map((bytes, at) => bytes - heapsBefore[at])
    result.retainedBytes = Math.max(result.retainedBytes, ...growth)
  }
  // The elapsed time of a block includes the time during which other processes had the CPU.
  if (result.blockCpuMs <= maxBlockMs && result.retainedBytes <= MAX_RETAINED_BYTES) return result
  throw new Error(`the listing has exceeded a limit: ${JSON.stringify(result)}`)
}
