import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { newKey } from '../../../lib/index.js'
import { compileService } from '../../deploy/platforms/new-service.js'
import { freePort } from '../../support/free-port.js'
import { until } from '../../support/until.js'
import { DATABASES, skip } from './databases.js'

const CLUSTER_KEY = newKey()
const timeout = 180_000
t.setTimeout(400_000)
const dir = t.testdir()
compileService(dir)
// This version of the service uses only SEEDS, so it has no entry in the database.
writeFileSync(
  join(dir, 'old.js'),
  readFileSync(join(dir, 'main.js'), 'utf8').replace('...seeds,', ''),
)

async function start(t, file, variables) {
  const [PORT, PAGE] = [await freePort(), `127.0.0.1:${await freePort()}`]
  const child = spawn(process.execPath, [join(dir, file)], {
    env: { CLUSTER_KEY, PORT, PAGE, ...variables },
  })
  t.teardown(() => child.kill('SIGKILL'))
  let output = ''
  child.stdout.on('data', (text) => (output += text))
  await until(() => output.includes('listening on'))
  return {
    endpoint: /the cluster endpoint is (\S+)/.exec(output)[1],
    visit: async () => Number(await (await fetch(`http://127.0.0.1:${PORT}/visits/ada`)).text()),
    stop: () => child.kill() && once(child, 'exit'),
    async size() {
      const { members } = await (await fetch(`http://${PAGE}/status`)).json()
      return members.filter(({ state }) => state === 'alive').length
    },
  }
}

t.test(
  'three processes with a database URL and no seeds share one counter',
  { skip, timeout },
  async (t) => {
    const { url: STORE } = await DATABASES.PostgreSQL(t)
    const all = await Promise.all([0, 1, 2].map(() => start(t, 'main.js', { STORE })))
    for (const one of all) await until(async () => (await one.size()) === 3)
    for (const [at, one] of all.entries()) t.equal(await one.visit(), at + 1)
  },
)

t.test(
  'a running cluster switches to the database in two deploys',
  { skip, timeout },
  async (t) => {
    const { url: STORE } = await DATABASES.PostgreSQL(t)
    const running = [await start(t, 'old.js', { STORE })]
    running.push(await start(t, 'old.js', { STORE, SEEDS: running[0].endpoint }))
    const direct = await start(t, 'main.js', { STORE })
    t.equal(await direct.size(), 1, 'a direct switch would split the cluster')
    await direct.stop()

    let visits = 0
    for (const SEEDS of [running.map(({ endpoint }) => endpoint).join(), '']) {
      for (const at of [0, 1]) {
        const next = await start(t, 'main.js', { STORE, SEEDS })
        t.ok((await next.size()) >= 3, 'the new process has joined before it serves')
        await running[at].stop()
        running[at] = next
        for (const one of running) t.equal(await one.visit(), ++visits)
      }
    }
  },
)
