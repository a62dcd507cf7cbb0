import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import t, { type Test } from 'tap'
import '../support/children.js'
import { joinCluster } from '../../lib/index.js'
import { project } from '../package/consumers/project.js'
import { freePort } from '../support/free-port.js'
import { silentSeed } from '../support/silent-seed.js'
import { until } from '../support/until.js'
import { printed } from './blocks.js'
import { SavedPage } from './saved-page.js'

// Runs the programs of docs/operations/deployment.md, with loopback addresses in its environment.

const KEY = Buffer.alloc(32, 7).toString('base64')

async function start(t: Test, SEEDS: string) {
  const cwd = project(t, { 'cluster.key': `${KEY}\n` })
  writeFileSync(join(cwd, 'admin.token'), 'the-admin-token-of-this-test', { mode: 0o600 })
  t.match(new SavedPage(cwd, 'docs/operations/deployment.md').file('member.mjs'), 'joinCluster')
  const PAGE = `127.0.0.1:${await freePort()}`
  const env = { ...process.env, MEMBER: 'api-1', BIND: '127.0.0.1:0', SEEDS, PAGE }
  const child = spawn(process.execPath, ['member.mjs'], {
    cwd,
    env,
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  t.teardown(() => child.kill('SIGKILL'))
  return { cwd, child, exited: once(child, 'exit'), url: `http://${PAGE}` }
}

t.test(
  'the program joins an encrypted cluster, becomes ready and leaves on a signal',
  async (t) => {
    const cluster = await joinCluster({ cluster: 'shop', keys: KEY })
    t.teardown(() => cluster.close())
    const { cwd, child, exited, url } = await start(t, cluster.self.endpoint)
    await until(() =>
      fetch(`${url}/readyz`).then(
        ({ ok }) => ok,
        () => false,
      ),
    )
    await until(() => cluster.member('api-1')?.state === 'alive')
    child.kill('SIGTERM')
    t.same(await exited, [0, null])
    await until(() => cluster.member('api-1')?.state !== 'alive')
    t.equal(cluster.member('api-1')?.state, 'left')
    t.ok(existsSync(join(cwd, 'snapshot.json')))
  },
)

t.test('the program exits on a signal during its join', async (t) => {
  const seed = await silentSeed(t)
  const { child, exited } = await start(t, seed.endpoint)
  await seed.contacted
  child.kill('SIGTERM')
  t.same(await exited, [0, null])
})

/** A NestJS module whose slow route and whose `finalize` hook need a database that a provider closes. */
const NEST_MODULE = `import { setTimeout as sleep } from 'node:timers/promises'
import { Controller, Get, Module } from '@nestjs/common'
import { joinCluster } from 'gyre'

let database = 'open'
const cluster = await joinCluster()
const ring = cluster.ring('jobs', { slots: 2 })
ring.finalize(() => console.log('step: save', database))
await ring.settled()
class Routes {
  get() {
    console.log('step: request')
    return sleep(500).then(() => database)
  }
  onModuleDestroy() {
    database = 'closed'
  }
  onApplicationShutdown() {
    return sleep(200).then(() => console.log('step: flush'))
  }
}
Get()(Routes.prototype, 'get', Object.getOwnPropertyDescriptor(Routes.prototype, 'get'))
Controller()(Routes)
class AppModule {}
Module({ controllers: [Routes] })(AppModule)
`

t.test('NestJS finishes its requests and saves its slots before its own hooks run', async (t) => {
  const port = await freePort()
  const code = printed('docs/operations/deployment.md', 'NestFactory')
  const main = NEST_MODULE + code.replace('8080', `${port}, '127.0.0.1'`)
  const child = spawn(process.execPath, ['main.mjs'], {
    cwd: project(t, { 'main.mjs': main }),
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  t.teardown(() => child.kill('SIGKILL'))
  const closed = once(child, 'close')
  const steps: string[] = []
  createInterface(child.stdout).on('line', (line) => {
    if (line.startsWith('step: ')) steps.push(line.slice('step: '.length))
    if (line === 'step: request') child.kill('SIGTERM')
  })
  let response: Response | undefined
  const request = () => fetch(`http://127.0.0.1:${port}`).catch(() => undefined)
  await until(async () => (response = await request()) !== undefined, 60_000)
  t.equal(await response!.text(), 'open')
  t.same(await closed, [0, null])
  t.same(steps, ['request', 'save open', 'save open', 'flush'])
})
