import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { simulate } from 'gyre/sim'
import t from 'tap'

// Starts both templates with settings as people write them, and observes the running service.

const KEY = Buffer.alloc(32, 1).toString('base64')
const TEMPLATES = {
  entities: { file: 'examples/new-service/src/main.ts', env: { STORE: 'memory' } },
  workers: { file: 'examples/workers-service/src/main.ts', env: { TARGETS: 'http://list.test/' } },
}

/** Starts one process, and returns the result of `inspect` a second later. */
async function start({ file, env }, variables, inspect, args = []) {
  const all = { CLUSTER_KEY: KEY, HOST: '0.0.0.0', ...env, ...variables }
  const program = (node) => node.exec(resolve(file), { env: all, args })
  let result
  await simulate({ nodes: 1, seed: 1, program }, async (world) => {
    await world.sleep(1_000)
    result = await inspect(world.node(0), world)
  })
  return result
}

const healthAt = async (port) => (await fetch(`http://node-0:${port}/healthz`)).status

for (const [name, template] of Object.entries(TEMPLATES)) {
  t.test(`the template "${name}" ignores spaces and line breaks around values`, async (t) => {
    const plain = {
      ...template.env,
      CLUSTER_KEY: KEY,
      CLUSTER: 'shop',
      MEMBER: 'shop-1',
      NODE_NAME: 'machine-1',
      ZONE: 'west',
      HOST: '0.0.0.0',
      PORT: '8080',
      PAGE: '0.0.0.0:9700',
      MIN_MEMBERS: '1',
      NOTICE_MS: '3000',
      CRASH_PROBATION: 'True',
    }
    const padded = Object.entries(plain).map(([variable, value]) => [variable, ` ${value}\t\r\n`])
    await start(template, Object.fromEntries(padded), async ({ cluster }, world) => {
      const { id, host, zone } = cluster.self
      t.same([cluster.name, id, host, zone], ['shop', 'shop-1', 'machine-1', 'west'])
      t.same([await healthAt(8080), await healthAt(9700)], [200, 200])
      const signalledAt = world.now
      t.equal(await world.stop(0), 0)
      t.ok(world.now - signalledAt >= 3_000)
    })
  })

  t.test(`the template "${name}" serves its metrics only on the port of the page`, async (t) => {
    await start(template, { PAGE: '0.0.0.0:9700' }, async () => {
      t.equal((await fetch('http://node-0:3000/metrics')).status, 404)
      t.match(await (await fetch('http://10.0.0.0:9700/metrics')).text(), /^gyre_members/m)
    })
  })

  t.test(`the template "${name}" uses a flag, and does not read its variable`, async (t) => {
    const unused = { PORT: 'tcp://10.0.0.9:80', KEY_FILE: '"unused"' }
    t.equal(await start(template, unused, () => healthAt(8081), ['--port', '8081']), 200)
  })

  t.test(`the template "${name}" reads a key file that is saved as UTF-16`, async (t) => {
    const folder = t.testdir({ 'cluster.key': Buffer.from(`\uFEFF${KEY}\r\n`, 'utf16le') })
    const variables = { CLUSTER_KEY: undefined, KEY_FILE: resolve(folder, 'cluster.key') }
    const used = ({ cluster }) => cluster.keys.used
    t.equal(await start(template, variables, used), await start(template, {}, used))
  })

  t.test(`the template "${name}" exits at its start if a value is invalid`, async (t) => {
    for (const [variable, value, problem] of [
      ['CRASH_PROBATION', 'ture', 'expected true, false'],
      ['NOTICE_MS', '5s', 'expected a number'],
      ['CLUSTER_KEY', `"${KEY}"`, 'the value is in quotes'],
      [Object.keys(template.env)[0], `'${KEY}'`, 'the value is in quotes'],
    ]) {
      const error = await start(template, { [variable]: value }, () => undefined).catch(String)
      t.match(error, `${variable}: ${problem}`)
      t.notMatch(error, KEY)
    }
  })
}

t.test('the template "entities" needs STORE if it listens beyond loopback', async (t) => {
  const template = { ...TEMPLATES.entities, env: {} }
  for (const variables of [
    { HOST: '0.0.0.0' },
    { HOST: '::', STORE: '' },
    { HOST: '127.0.0.1', BIND: '0.0.0.0:7946' },
    { HOST: 'localhost.example.org' },
  ]) {
    const error = await start(template, variables, () => undefined).catch(String)
    t.match(error, 'STORE or --store is required', JSON.stringify(variables))
  }
})

t.test('the image and the manifest of the template "entities" choose no store', async (t) => {
  t.notMatch(readFileSync('examples/new-service/Dockerfile', 'utf8'), /^ENV .*STORE/m)
  t.match(
    readFileSync('examples/new-service/kubernetes.yaml', 'utf8'),
    /STORE, valueFrom: { secret/,
  )
})
