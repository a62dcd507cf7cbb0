import { Sidecar } from '../../lib/adapters/sidecar/index.js'
import { join } from './real-cluster.js'

/** Starts a member with a sidecar for the service on `port`. The routing key of a request is its URL. */
export async function startSidecar(t, port, { seeds, ...settings } = {}) {
  const cluster = await join(t, { profile: 'lan', seeds, weight: settings.health ? 0 : 1 })
  const defaults = { listen: '127.0.0.1:0', keyOf: ({ url }) => url, ring: 'web', slots: 4 }
  const url = `http://127.0.0.1:${port}`
  const sidecar = await Sidecar.start({ cluster }, { url, weight: 1, ...defaults, ...settings })
  t.teardown(() => sidecar.close())
  return { cluster, ring: cluster.ring('web'), port: Number(sidecar.endpoint.split(':')[1]) }
}
