import { execFile } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import t from 'tap'
import { joinCluster } from '../../../lib/index.js'
import { srvSeeds } from '../../../lib/membership/discovery/dns.js'
import { kubernetesSeeds } from '../../../lib/membership/discovery/kubernetes.js'
import { silentSeed } from '../../support/silent-seed.js'

t.test('an aborted join and a stopped member leave no timer or socket behind', async (t) => {
  const { endpoint } = await silentSeed(t)
  const args = ['test/cluster/joining/stopped-join.js', endpoint]
  const { stdout } = await promisify(execFile)(process.execPath, args)
  t.same(JSON.parse(stdout), {
    lookup: 'ABORTED',
    lookupBeforeBinding: 'ABORTED',
    silentSeed: 'ABORTED',
    minMembers: 'ABORTED',
    close: 'stopped',
    leave: 'stopped',
  })
})

t.test('a stop cancels a query for SRV records', async (t) => {
  const server = createSocket('udp4').bind(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => server.close())
  class LocalResolver extends Resolver {
    constructor(options) {
      super(options)
      this.setServers([`127.0.0.1:${server.address().port}`])
    }
  }
  const control = new AbortController()
  server.once('message', () => control.abort())
  const { failures } = await srvSeeds('api.test', LocalResolver, control.signal).find()
  t.match(failures, [{ cause: { code: 'ECANCELLED' } }])
})

t.test('a stop cancels a request to the Kubernetes API', async (t) => {
  const { endpoint, contacted } = await silentSeed(t)
  const [KUBERNETES_SERVICE_HOST, KUBERNETES_SERVICE_PORT] = endpoint.split(':')
  Object.assign(process.env, { KUBERNETES_SERVICE_HOST, KUBERNETES_SERVICE_PORT })
  const account = t.testdir({ token: 'token', 'ca.crt': '' })
  const control = new AbortController()
  void contacted.then(() => control.abort())
  const { failures } = await kubernetesSeeds('shop/api:1', account, 20_000, control.signal).find()
  t.match(failures, [{ cause: { code: 'ECONNRESET' } }])
})

t.test('a join that is in flight can finish while the member hands off its slots', async (t) => {
  const peer = await joinCluster({ bind: '127.0.0.1:0' })
  t.teardown(() => peer.close())
  const endpoints = [peer.self.endpoint]
  const cluster = await joinCluster({ bind: '127.0.0.1:0', seeds: endpoints })
  const ring = cluster.ring('work', { slots: 4 })
  await ring.settled()
  const joining = cluster.join({ find: () => sleep(50, { endpoints, failures: [] }) })
  ring.finalize(() => joining.catch(() => {}))
  await Promise.all([t.resolves(joining), cluster.leave()])
})
