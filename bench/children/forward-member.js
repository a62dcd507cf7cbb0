// The gyre server process for the `forward` benchmark. It owns all slots and echoes each request.
import { loadBuild } from '../entities/build.js'

const { joinCluster } = await loadBuild(process.env.GYRE_BUILD, ['.'])
const keys = process.env.BENCH_KEY
const encryption = keys ? { keys } : { unencrypted: 'allow' }
const cluster = await joinCluster({
  id: 'owner',
  roles: ['owner'],
  ...encryption,
  profile: 'local',
})
const ring = cluster.ring('bench', {
  slots: 64,
  role: 'owner',
  ...JSON.parse(process.env.BENCH_RING ?? '{}'),
})
ring.handle('echo', ({ body }) => body, { idempotent: true, inFlightMax: 100_000 })
await ring.settled()
process.send({ endpoint: cluster.self.endpoint })
process.once('SIGTERM', () => void cluster.leave())
