// A service consists of parts, and the plan's `uses` selects the features of each part. A part can have these methods:
//
//     open(member)     Registers the part's code in a new process.
//     load()           Starts the part's clients.
//     adopted(slot)    Forgets the state of a slot that a failing member has owned.
//     exited(member)   Forgets a process that has exited.
//     verify()         Checks the results, after the load has stopped and the cluster has settled.
//     verifySaved()    Checks the database, after all members have left.
import { cachedReads } from './cached-reads.js'
import { entityCalls } from './entity-calls.js'
import { entityClients } from './entity-clients.js'
import { handler } from './handler.js'
import { httpRequests } from './http-requests.js'
import { liveObjects } from './live-objects.js'
import { mixedWork } from './mixed-work.js'
import { routeRequests } from './route-requests.js'
import { slotState } from './slot-state.js'
import { workers } from './workers.js'

const RING_PARTS = [slotState, workers, liveObjects, handler]
const LAYERS = {
  routes: [...RING_PARTS, routeRequests, cachedReads],
  http: [...RING_PARTS, httpRequests],
  entities: [entityCalls, entityClients],
}

export function partsOf(run) {
  const parts = run.plan.mix === undefined ? LAYERS[run.plan.layer] : [slotState, mixedWork]
  return parts.map((create) => create(run))
}
