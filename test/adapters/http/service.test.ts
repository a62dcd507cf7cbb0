import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { type ServerResponse, createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { promisify } from 'node:util'
import t from 'tap'
import '../../support/children.js'
import { run } from '../../../lib/cli/dispatch.js'
import { joinCluster, newKey } from '../../../lib/index.js'
import { observe } from '../../../lib/observe/index.js'
import { FakeTerminal } from '../../cli/terminal.js'
import { agent, ask } from '../../support/ask.js'
import { pathOf, webNodes } from '../../support/web-nodes.js'

// Smoke tests of the main features over real loopback sockets. The members use the `lan` profile, whose
// timeouts tolerate a slow machine. `npm test -- long` tests the same features under crashes, handoffs,
// partitions and invalid input.

const lan = { profile: 'lan' } as const

t.teardown(() => agent.destroy())

t.test('an HTTP request to any member reaches the owner, even after a member leaves', async (t) => {
  const all = await webNodes(t, 2, (id) => (_incoming, answer) => void answer.end(id), lan)
  const [{ port, ring }, other] = all
  const paths = ['m0', 'm1'].map((id) => pathOf(ring, id))
  for (const member of all) {
    t.same(await ask(member.port, 'GET', paths[0]), { status: 200, body: 'm0' })
    t.same(await ask(member.port, 'GET', paths[1]), { status: 200, body: 'm1' })
  }
  await other.cluster.leave()
  t.same(await ask(port, 'GET', paths[1]), { status: 200, body: 'm0' })
})

t.test('a server error reaches the client, and counts as a failed run of its slot', async (t) => {
  const statuses = [404, 503]
  const respond = (answer: ServerResponse): void =>
    void answer.writeHead(statuses.shift() as number).end('no')
  const [{ port, ring, cluster }] = await webNodes(
    t,
    1,
    () => (_incoming, answer) => respond(answer),
    lan,
  )
  cluster.on('fault', (error) => t.fail(error.message))
  const outcomes: Promise<string>[] = []
  const run = ring.run.bind(ring)
  ring.run = (...of) => {
    const result = run(...of)
    outcomes.push(
      result.then(
        () => 'succeeded',
        () => 'failed',
      ),
    )
    return result
  }
  for (const status of [404, 503]) t.same(await ask(port, 'GET', '/a'), { status, body: 'no' })
  t.same(await Promise.all(outcomes), ['succeeded', 'failed'])
})

t.test('the admin server reports status, metrics and health', async (t) => {
  const one = await joinCluster({ id: 'a', ...lan })
  t.teardown(() => one.close())
  one.ring('jobs', { slots: 16 })
  const observer = observe(one)
  t.teardown(() => observer.close())
  const url = await observer.listen()
  const get = async (path: string): Promise<string> => (await fetch(new URL(path, url))).text()
  t.match(JSON.parse(await get('status')), { id: 'a', phase: 'active', rings: [{ name: 'jobs' }] })
  t.match(await get('metrics'), /^gyre_members\S* 1$/m)
  t.equal((await fetch(new URL('healthz', url))).status, 200)
})

t.test('a member with a different encryption key cannot join', async (t) => {
  const one = await joinCluster({ id: 'a', keys: newKey(), ...lan })
  t.teardown(() => one.close())
  const stranger = { id: 'b', keys: newKey(), seeds: [one.self.endpoint], ...lan }
  await t.rejects(joinCluster(stranger), { code: 'JOIN_REFUSED' })
  t.equal(one.members.length, 1)
})

t.test('gyre agent routes HTTP requests to the service that it runs beside', async (t) => {
  const service = createServer(({ url, headers }, answer) => {
    answer.end(`${url} in slot ${headers['gyre-slot']}`)
  }).listen(0, '127.0.0.1')
  await once(service, 'listening')
  t.teardown(() => service.close())
  const config = join(t.testdir(), 'gyre.yaml')
  const { port } = service.address() as AddressInfo
  const lines = [
    'ring: jobs:16',
    'service:',
    `  url: http://127.0.0.1:${port}`,
    '  listen: 127.0.0.1:0',
    '  key: path 2',
  ]
  writeFileSync(config, lines.join('\n'))
  const terminal = new FakeTerminal()
  const ready = new Promise<void>((resolve) => {
    terminal.out = (line) => {
      terminal.lines.push(line)
      if (['ready', 'serving'].every((event) => terminal.events(event).length > 0)) resolve()
    }
  })
  const ended = run(['agent', '--json', '--id', 'a', '--config', config], terminal)
  await Promise.race([ready, ended])
  const [{ endpoint }] = terminal.events('serving')
  const answer = await fetch(`http://${endpoint}/users/7`)
  t.match([answer.status, await answer.text()], [200, /^\/users\/7 in slot \d+$/])
  terminal.interrupt()
  t.equal(await ended, 0)
})

t.test('the built package can be loaded with require()', async (t) => {
  const program = `
    const { joinCluster } = require('gyre')
    joinCluster({ bind: '127.0.0.1:0' }).then((cluster) => cluster.leave()).then(() => console.log('left'))`
  const { stdout } = await promisify(execFile)(process.execPath, ['-e', program])
  t.equal(stdout, 'left\n')
})
