// A process that hosts meters with the build in the folder of its first argument.
import { SHARED_KEYS, loadBuild } from '../../../bench/entities/build.js'
import { connect } from '../../../bench/entities/connect.js'
import { serveCommands } from '../../support/serve-commands.js'

const [folder, settings] = process.argv.slice(2)
const { server, seeds, maxWaitMs } = JSON.parse(settings)
const gyre = await loadBuild(folder)
/** The number of bills that wait for the end of this process. It is undefined while bills finish. */
let stalled

class Meter extends gyre.Entity {
  state = { total: 0 }

  /** By default, each result fills a page. */
  record(length = 3_000) {
    return `${++this.state.total}`.padEnd(length)
  }

  async bill() {
    await meters.get(`${this.key}/wallet`).record(0)
    if (stalled !== undefined) await new Promise(() => stalled++)
    return ++this.state.total
  }

  total() {
    return this.state.total
  }

  close() {
    this.destroy()
    return this.state.total
  }
}

const cluster = await gyre.joinCluster({ bind: '127.0.0.1:0', keys: SHARED_KEYS, seeds })
cluster.on('fault', () => {})
const [store] = connect(gyre, server)
// With eight slots, the load bound would let one of three members own none.
const meters = gyre.entities(cluster, 'meters', Meter, { store, maxWaitMs, ring: { slots: 16 } })

const commands = {
  endpoint: () => String(cluster.self.endpoint),
  isReady: (members) => {
    const [{ settled, moving, shares }] = cluster.status().rings
    const owners = shares.filter(({ owned }) => owned > 0).length
    return cluster.readiness().ready && settled && moving === 0 && owners === members
  },
  owns: (key) => meters.ring.owned.includes(meters.ring.slotOf(key)),
  call: async (key, callId, method, ...args) =>
    Number(await meters.get(key, callId ? { callId } : undefined)[method](...args)),
  stall: () => (stalled ??= 0),
  export: (file) => gyre.exportEntities(cluster, 'meters', file),
  import: (file) => gyre.importEntities(cluster, file),
  leave: () => cluster.leave(),
}
serveCommands((command, args) => commands[command](...args))
