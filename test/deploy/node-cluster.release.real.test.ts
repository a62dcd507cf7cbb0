import { fork, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import '../support/children.js'
import { posix } from '../support/systems.js'
import { WorkerService } from './platforms/workers.js'

// The short form of the soak check `pm2`, which runs the same files under PM2.

t.test(
  'replacing the workers of node:cluster loses no state and fails no request',
  posix,
  async (t) => {
    const service = new WorkerService()
    await service.install()
    const env = { ...process.env, NODE_OPTIONS: '', TMPDIR: service.dir }
    const primary = spawn(process.execPath, ['primary.mjs'], { cwd: service.dir, env })
    const closed = once(primary, 'close')
    let errors = ''
    primary.stderr.on('data', (text) => (errors += text))
    t.teardown(async () => {
      await service.stopClients()
      // The workers exit when they lose their primary.
      primary.kill('SIGKILL')
      await closed
      service.remove()
    })
    const first = await service.waitForMembers(4)
    for (const [own, reported] of await service.adminIds(4)) {
      t.equal(reported, own, 'each worker has its own admin server')
    }
    service.startClients()
    await service.waitForRequests()
    // During the cold start, the first worker may have warned that it is waiting for a second one.
    errors = ''
    primary.kill('SIGHUP')
    await service.waitForMembers(4, first)
    await service.waitForRequests()
    await service.stopClients()
    t.same(service.problems, [], `${service.requests} requests`)
    t.equal(errors, '', 'no worker has reported an error')
  },
)

/** Becomes ready on a message, which it requests when its readiness is first checked. */
const SLOW_APP = `
export function createApp(cluster) {
  let reason = 'loading'
  let checks = 0
  process.on('message', () => (reason = undefined))
  cluster.addReadinessCheck(() => {
    if (checks++ === 0) process.send(reason)
    return reason
  })
  return (_request, response) => response.end()
}
`

t.test('a worker waits for readiness, and keeps idle connections as it stops', posix, async (t) => {
  const service = new WorkerService()
  await service.install()
  writeFileSync(join(service.dir, 'app.mjs'), SLOW_APP)
  // With a longer keep-alive timeout, a stall of this test cannot make the connection expire.
  const file = join(service.dir, 'server.mjs')
  const source = readFileSync(file, 'utf8')
  writeFileSync(file, source.replace('createServer(', '$&{ keepAliveTimeout: 50_000 }, '))
  const worker = fork(file, { cwd: service.dir, execArgv: [], env: { TMPDIR: service.dir } })
  const exited = once(worker, 'exit')
  t.teardown(async () => {
    worker.kill('SIGKILL')
    await exited
    service.remove()
  })
  const [first] = await once(worker, 'message')
  if (t.equal(first, 'loading')) {
    worker.send('loaded')
    t.equal((await once(worker, 'message'))[0], 'ready')
  }
  const post = await service.keepConnection()
  worker.kill('SIGINT')
  await sleep(2_000)
  t.match(await post(), /^HTTP\/1.1 200/)
})
