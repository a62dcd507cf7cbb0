import { execFile, execFileSync } from 'node:child_process'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { promisify } from 'node:util'
import t from 'tap'
import { WorkerService } from './workers.js'

// Runs the files of docs/operations/platforms/pm2.md under PM2: npm run test:soak pm2

execFileSync(process.execPath, ['build/install-dependencies.js', 'pm2'], { stdio: 'inherit' })
const PM2 = resolve('extras/pm2/node_modules/pm2/bin/pm2')

t.setTimeout(600_000)
for (const store of ['memory', 'sqlite'] as const) {
  t.test(
    `pm2 reload and pm2 scale lose no state and fail no request (${store})`,
    { timeout: 600_000 },
    async (t) => {
      const service = new WorkerService()
      await service.install(store)
      const { dir: cwd } = service
      // These settings and the file `touch` stop PM2 from contacting its makers' servers.
      const offline = { PM2_DISABLE_VERSION_CHECK: '1', PM2_NO_INTERACTION: 'true' }
      writeFileSync(join(cwd, 'touch'), '1')
      const env = { PATH: process.env.PATH, PM2_HOME: cwd, TMPDIR: cwd, ...offline }
      const pm2 = (...args: string[]) =>
        promisify(execFile)(process.execPath, [PM2, ...args], { cwd, env })
      t.teardown(async () => {
        await service.stopClients()
        await pm2('kill')
        service.remove()
      })

      await pm2('start', 'ecosystem.config.cjs')
      let ids = await service.waitForMembers(4)
      for (const [own, reported] of await service.adminIds(4)) {
        t.equal(reported, own, 'each process has its own admin server')
      }
      service.startClients()
      await service.waitForRequests()
      // During the cold start, the first process may have warned that it is waiting for a second one.
      await pm2('flush')
      const steps: [command: string, count: number][] = [
        ['reload shop', 4],
        ['scale shop 6', 6],
        ['scale shop 1', 1],
        ['reload shop', 1],
        ['scale shop 4', 4],
        ['reload shop', 4],
      ]
      for (const [command, count] of steps) {
        await pm2(...command.split(' '))
        ids = await service.waitForMembers(count, command.startsWith('reload') ? ids : [])
        await service.waitForRequests()
        t.same(
          service.problems.splice(0),
          [],
          `pm2 ${command}, ${service.requests} requests so far`,
        )
      }
      const logs = readdirSync(join(cwd, 'logs')).filter((name) => name.includes('error'))
      const errors = logs.map((name) => readFileSync(join(cwd, 'logs', name), 'utf8'))
      t.equal(errors.join(''), '', 'no process has reported an error')

      await service.stopClients()
      await service.addItem()
      await pm2('stop', 'shop')
      await pm2('start', 'shop')
      await service.waitForMembers(4, ids)
      t.equal(await service.addItem(), store === 'sqlite' ? 2 : 1, 'only a file survives pm2 stop')
    },
  )
}
