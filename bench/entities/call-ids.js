// The part of the entities benchmark that compares a call that has a `callId` with a plain write.
import { randomUUID } from 'node:crypto'
import { until } from '../../test/support/until.js'
import { median } from '../report.js'
import { loadBuild } from './build.js'
import { connect } from './connect.js'
import { average, isStable } from './logs.js'
import { withServers } from './servers.js'

/** A call with an id may need this many times the CPU time of a plain write. */
const MAX_RATIO = 3
const CALLERS = 64
const SPREAD_KEYS = 1_000

function defineMeter({ Entity }) {
  return class Meter extends Entity {
    state = { total: 0 }

    record(units) {
      return (this.state.total += units)
    }
  }
}

async function measureStore(gyre, server, { rememberedIds, idCalls, idRounds }) {
  const [store, disconnect] = connect(gyre, server)
  const clusters = [await gyre.joinCluster({ bind: '127.0.0.1:0' })]
  try {
    const seeds = [clusters[0].self.endpoint]
    clusters.push(await gyre.joinCluster({ bind: '127.0.0.1:0', seeds }))
    const options = { store, ring: { slots: 16 } }
    const types = clusters.map((one) => gyre.entities(one, 'meters', defineMeter(gyre), options))
    await until(() => clusters.every(isStable))
    // Every call comes from the member that does not own its key.
    const record = (key, callId) => {
      const caller = types.find(({ ring }) => !ring.owned.includes(ring.slotOf(key)))
      return caller.get(key, callId && { callId }).record(1)
    }
    /** Returns the CPU time of one call. The plain writes have their own keys, whose records hold no ids. */
    const run = async (hasIds, { keys, callers }, calls) => {
      // As in a request's header, each id is a flat string that the client has created.
      const ids = JSON.parse(JSON.stringify(Array.from({ length: calls }, () => randomUUID())))
      let next = 0
      const loop = async () => {
        while (next++ < calls)
          await record(`${hasIds} ${keys} ${next % keys}`, hasIds ? ids[next - 1] : undefined)
      }
      const all = () => Promise.all(Array.from({ length: callers }, loop))
      return (await average({}, 1, all)).cpuMicros / calls
    }
    const cases = [
      { keys: 1, callers: 1, calls: Math.ceil(idCalls / 10) },
      { keys: 1, callers: CALLERS, calls: idCalls },
      { keys: SPREAD_KEYS, callers: CALLERS, calls: idCalls },
    ]
    for (const one of cases.slice(1)) await run(true, one, rememberedIds)
    const results = []
    for (const { calls, ...one } of cases) {
      const rounds = []
      // The first round is a warm-up.
      for (let round = 0; round <= idRounds; round++)
        rounds.push([await run(false, one, calls), await run(true, one, calls)])
      const [plainMicros, idMicros] = [0, 1].map((at) =>
        median(rounds.slice(1).map((pair) => pair[at])),
      )
      results.push({ ...one, ids: Math.round(rememberedIds / one.keys), plainMicros, idMicros })
    }
    return results
  } finally {
    await Promise.all(clusters.map((cluster) => cluster.close()))
    await disconnect()
  }
}

/** Measures writes on two members, which share this process. */
export async function measureCallIds(settings) {
  const gyre = await loadBuild(process.cwd())
  const results = {}
  for (const system of settings.stores) {
    await withServers([system], async (servers) => {
      for (const server of servers) results[system] = await measureStore(gyre, server, settings)
    })
  }
  const isSlow = ({ plainMicros, idMicros }) => idMicros > MAX_RATIO * plainMicros
  // A short trial measures mostly the resolution of the database's CPU time.
  if (settings.idCalls >= 1_000 && Object.values(results).flat().some(isSlow)) {
    console.error(
      `a call with an id needs more than ${MAX_RATIO} times the CPU time of a plain write`,
    )
    process.exitCode = 1
  }
  return results
}
