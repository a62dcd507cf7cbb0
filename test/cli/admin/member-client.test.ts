import t from 'tap'
import { GyreError } from '../../../lib/base/error.js'
import { MemberClient } from '../../../lib/cli/admin/member-client.js'

type Body = { readonly members: readonly string[] }

/** Returns a client whose admin server responds with `body`. No socket is opened. */
function clientOf(address: string, body: object): MemberClient {
  const client = new MemberClient(address)
  Object.assign(client.admin, { get: async () => body })
  return client
}

const ask = (client: MemberClient, direct: () => Promise<Body>) => {
  return client.ask(direct, 'status', 'members')
}
const reachable = async (): Promise<Body> => ({ members: ['from the cluster port'] })
const unreachable = () => Promise.reject(new GyreError('SEED_UNREACHED', 'no response'))
const STATUS = { members: ['from the admin server'] }

t.test('a URL names an admin server, and HOST:PORT is first tried as a cluster port', async (t) => {
  t.same(await ask(clientOf('http://127.0.0.1:1', STATUS), reachable), STATUS)
  t.same(await ask(clientOf('127.0.0.1:1', STATUS), reachable), await reachable())
})

t.test('if no member responds, the address is tried as an admin server', async (t) => {
  const client = clientOf('127.0.0.1:1', STATUS)
  t.same(await ask(client, unreachable), STATUS)
  t.ok(client.isAdminServer)
})

t.test('if the address belongs to another server, the first error is reported', async (t) => {
  const client = clientOf('127.0.0.1:1', { hello: 'world' })
  await t.rejects(ask(client, unreachable), { code: 'SEED_UNREACHED' })
  t.notOk(client.isAdminServer)
})
