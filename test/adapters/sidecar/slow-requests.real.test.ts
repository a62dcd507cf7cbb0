import { spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { startAgent } from '../../support/agent.js'
import { freePort } from '../../support/free-port.js'
import { until } from '../../support/until.js'

t.setTimeout(120_000)
t.jobs = 2
for (const [handlerMs, flags] of [
  [8_000, {}],
  [12_000, { slowest: 15 }],
]) {
  t.test(
    `with ${JSON.stringify(flags)}, an agent that stops fails no request of ${handlerMs} ms`,
    { timeout: 120_000 },
    async (t) => {
      const folder = t.testdir()
      writeFileSync(`${folder}/key`, randomBytes(32).toString('base64'), { mode: 0o600 })
      const start = async (id, args) => {
        const service = createServer(({ url }, response) => {
          setTimeout(() => response.end(id), Number(url.split('/')[2]))
        }).listen(0, '127.0.0.1')
        await once(service, 'listening')
        t.teardown(() => service.close().closeAllConnections())
        const [url, listen] = [
          `http://127.0.0.1:${service.address().port}`,
          `127.0.0.1:${await freePort()}`,
        ]
        const config = {
          ...flags,
          'key-file': `${folder}/key`,
          service: { url, listen, key: 'path 1', slots: 16 },
        }
        writeFileSync(`${folder}/${id}.yaml`, JSON.stringify(config))
        const post = async (key, ms) =>
          (await fetch(`http://${listen}/${key}/${ms}`, { method: 'POST' })).text()
        const common = ['--config', `${folder}/${id}.yaml`]
        return { post, ...(await startAgent(t, id, [...common, ...args])) }
      }
      const staying = await start('staying', [])
      const leaving = await start('leaving', ['--seed', staying.endpoint])
      let key = 0
      await until(async () => (await staying.post(++key, 0)) === 'leaving', 30_000)

      const started = staying.post(key, handlerMs)
      await sleep(2_000)
      const exited = once(leaving.child, 'exit')
      leaving.child.kill('SIGTERM')
      await sleep(4_000)
      const later = [staying, leaving].map(({ post }) => post(key, handlerMs))
      t.equal(await started, 'leaving')
      for (const owner of await Promise.all(later)) t.match(owner, /^(leaving|staying)$/)
      t.same(await exited, [0, null])
    },
  )
}

t.test('the flag needs a number of seconds and a service', async (t) => {
  for (const [value, message] of [
    ['20000', /--slowest.*1,?500/],
    ['20', /--slowest requires a service/],
  ]) {
    const args = ['dist/lib/cli/main.js', 'agent', '--slowest', value]
    t.match(spawnSync(process.execPath, args, { encoding: 'utf8' }), {
      status: 64,
      stderr: message,
    })
  }
})
