// Stops joins and members in the middle of their lookups, and prints the handles that remain after each
// stop. The parent starts it with `node stopped-join.js SILENT_SEED`, and expects it to exit by itself.
import { setTimeout as sleep } from 'node:timers/promises'
import { joinCluster } from 'gyre'

const hanging = { find: () => new Promise(() => {}) }
const common = { bind: '127.0.0.1:0', logger: { debug() {}, info() {}, warn() {}, error() {} } }

const abort = (options) =>
  joinCluster({ ...common, ...options, signal: AbortSignal.timeout(200) }).catch(({ code }) => code)

async function stop(method) {
  const cluster = await joinCluster({ ...common, seeds: [hanging, peer.self.endpoint] })
  cluster.join(hanging).catch(() => {})
  await sleep(50)
  await cluster[method]()
}

let peer
async function besidePeer(work) {
  peer = await joinCluster(common)
  await work()
  await peer.close()
  return 'stopped'
}

const CASES = {
  lookup: () => abort({ seeds: [hanging] }),
  lookupBeforeBinding: () => abort({ seeds: [hanging], bind: '[::]:0' }),
  silentSeed: () => abort({ seeds: [process.argv[2]] }),
  minMembers: () => abort({ minMembers: 2 }),
  close: () => besidePeer(() => stop('close')),
  leave: () => besidePeer(() => stop('leave')),
}

const results = {}
for (const [name, run] of Object.entries(CASES)) {
  const outcome = await run()
  for (let turn = 0; turn < 5; turn++) await sleep(10)
  const remaining = process.getActiveResourcesInfo().filter((kind) => /Timeout|TCP|UDP/.test(kind))
  results[name] = [outcome, ...remaining].join()
}
console.log(JSON.stringify(results))
