import { spawn } from 'node:child_process'
import { once } from 'node:events'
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
