import dns from 'node:dns'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join as pathTo } from 'node:path'
import t from 'tap'
import { ADMIN_ADDRESS_TOPIC } from '../../../lib/base/status/admin-address.js'
import { run } from '../../../lib/cli/dispatch.js'
import { newKey } from '../../../lib/index.js'
import { observe } from '../../../lib/observe/index.js'
import { TOKEN, startAdminServer } from '../../support/admin-server.js'
import { SharedStore, register } from '../../support/accounts.js'
import { join } from '../../support/real-cluster.js'
import { until } from '../../support/until.js'
import { FakeTerminal } from '../terminal.js'

async function gyre(...args: string[]): Promise<string> {
  const terminal = new FakeTerminal()
  return [await run(args, terminal), ...terminal.lines, ...terminal.errors].join(' ')
}

t.test('the admin commands accept the cluster address of a member', async (t) => {
  const member = await join(t, { id: 'api-1' })
  const { carts } = await register([member], ['carts'], { store: new SharedStore() })
  await carts.get('ann').add('tea')
  const address = ['--member', member.self.endpoint]
  t.match(
    await gyre('owner', 'carts', 'ann', ...address),
    /^1 .*"api-1", which reports no admin server/,
  )

  const { url, tokenFile } = await startAdminServer(t, member, t.testdir())
  const flags = [...address, '--token-file', tokenFile]
  t.match(await gyre('owner', 'carts', 'ann', ...address), /^0 api-1 at .* owns key "ann"/)
  t.equal(await gyre('entities', 'list', 'carts', ...flags), '0 ann')
  t.equal(await gyre('set', 'colour', 'red', ...flags), `0 done on ${new URL(url).host}`)
  const terminal = new FakeTerminal()
  const monitoring = run(['monitor', '--packets', ...address], terminal)
  await join(t, { seeds: [member.self.endpoint] })
  await until(() => terminal.lines.length > 0)
  terminal.interrupt()
  t.equal(await monitoring, 0)
})

t.test('another host receives the admin token in plaintext only after http://', async (t) => {
  const tokenFile = pathTo(t.testdir({ token: TOKEN }), 'token')
  const received = new Set<string | undefined>()
  const server = createServer(({ headers }, response) => {
    received.add(headers.authorization)
    response.writeHead(401).end()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close())
  const { port } = server.address() as AddressInfo
  // This address reaches the local host, but the client does not recognise it as loopback.
  const remote = `[::ffff:7f00:1]:${port}`
  const send = (command: string, member: string): Promise<string> => {
    received.clear()
    return gyre(...command.split(' '), '--member', member, '--token-file', tokenFile)
  }
  for (const command of ['status', 'entities list carts', 'set colour red']) {
    t.match(
      await send(command, remote),
      /^64 .*in plaintext; run 'ssh -L .*--member http:/,
      command,
    )
    t.same([...received], [undefined])
    for (const member of [`http://${remote}`, `127.0.0.1:${port}`]) {
      await send(command, member)
      t.same([...received], [`Bearer ${TOKEN}`], member)
    }
  }
})

t.test('the cluster address of an encrypted cluster requires the encryption key', async (t) => {
  const [folder, key] = [t.testdir(), newKey()]
  const member = await join(t, { keys: [key], cluster: 'shop' })
  await startAdminServer(t, member, folder)
  writeFileSync(pathTo(folder, 'key'), key, { mode: 0o600 })
  const command = ['rtt', '--member', member.self.endpoint]
  t.match(await gyre(...command), /^1 .*key/)
  t.match(
    await gyre(...command, '--key-file', pathTo(folder, 'key'), '--cluster', 'shop'),
    /^0 .*round trip/,
  )
})

t.test('a member cannot direct a command to another IP address', async (t) => {
  const member = await join(t)
  const { port } = new URL((await startAdminServer(t, await join(t), t.testdir())).url)
  let advertised = `0.0.0.0:${port}`
  member.handle(ADMIN_ADDRESS_TOPIC, () => Buffer.from(advertised))
  const command = ['rtt', '--member', member.self.endpoint]
  t.match(await gyre(...command), /^0 /, 'a wildcard stands for the address of the member')
  advertised = `127.0.0.2:${port}`
  t.match(
    await gyre(...command),
    `has another IP address; run the command with --member ${advertised}`,
  )
})

t.test('every command accepts a host name with either port', async (t) => {
  const { lookup } = dns
  const unknown = new Error('ENOTFOUND')
  const isKnown = (name: string): boolean => name !== 'unknown.test'
  t.capture(dns, 'lookup', (name: string, ...rest: any[]) => {
    return isKnown(name) ? Reflect.apply(lookup, dns, ['127.0.0.1', ...rest]) : rest.at(-1)(unknown)
  })
  t.capture(dns.promises, 'lookup', (name: string) => {
    return isKnown(name) ? Promise.resolve({ address: '127.0.0.1' }) : Promise.reject(unknown)
  })
  const member = await join(t, { id: 'api-1' })
  const server = observe(member, { hosts: ['api-1.test'] })
  t.teardown(() => server.close())
  const ports = [new URL(await server.listen()).port, member.self.endpoint.split(':')[1]]
  for (const command of ['status', 'rtt']) {
    for (const port of ports) t.match(await gyre(command, '--member', `api-1.test:${port}`), /^0 /)
    t.match(await gyre(command, '--member', `unknown.test:${ports[0]}`), /^(1|64) .*ENOTFOUND/)
  }
})
