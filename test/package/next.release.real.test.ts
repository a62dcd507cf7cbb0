import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import t, { type Test } from 'tap'
import '../support/children.js'
import { Entity, entities, memoryStore } from '../../lib/entities/index.js'
import { joinCluster } from '../../lib/index.js'
import { BLOCKS } from '../docs/blocks.js'
import { freePort } from '../support/free-port.js'
import { until } from '../support/until.js'
import { run } from './bundlers/bundlers.js'

// Follows the Next.js instructions of docs/installation.md, with the real package.

const app = mkdtempSync(join(tmpdir(), 'gyre-next-'))
t.teardown(() => rmSync(app, { recursive: true }))
t.setTimeout(900_000)

const NEXT = 'node_modules/next/dist/bin/next'
const { code: service } = BLOCKS.find(({ where, savedAs }) => {
  return where.includes('/installation.md') && savedAs === 'service.js'
})!

const routeOf = (edition: string): string => `import { service } from '../../service.js'
export async function GET() {
  const { carts } = await service()
  return new Response('${edition} ' + (await carts.get('ann').add()))
}`

const FILES = {
  'service.js': service,
  'cart.js': `import { Entity } from 'gyre/entities'
export class Cart extends Entity {
  state = 0
  add() {
    return ++this.state
  }
}`,
  'instrumentation.js': `export async function register() {
  if (process.env.NEXT_RUNTIME === 'nodejs') await (await import('./service.js')).service()
}`,
  'app/add/route.js': routeOf('first'),
  'app/ready/route.js': `import { service } from '../../service.js'
export const GET = async () => new Response(String((await service()).isReady()))`,
  // This request stops its own process, and needs the cluster afterwards.
  'app/stop/route.js': `import { setTimeout as sleep } from 'node:timers/promises'
import { service } from '../../service.js'
export async function GET() {
  const { carts } = await service()
  process.kill(process.pid, 'SIGTERM')
  await sleep(3_000)
  return new Response('stop ' + (await carts.get('ann').add()))
}`,
  'app/layout.js': 'export default ({ children }) => <html><body>{children}</body></html>',
  'app/page.js': `import { service } from '../service.js'
export const dynamic = 'force-dynamic'
export default async function Page() {
  const { carts } = await service()
  return <p>{'page ' + (await carts.get('ann').add())}</p>
}`,
  // The mistake of registering again, in a bundle that has its own copy of gyre.
  'app/again/route.js': `import { GyreError } from 'gyre'
import { entities, memoryStore } from 'gyre/entities'
import { Cart } from '../../cart.js'
import { service } from '../../service.js'
export async function GET() {
  try {
    entities((await service()).cluster, 'carts', Cart, { store: memoryStore() })
  } catch (error) {
    return new Response((error instanceof GyreError) + ' ' + error.message)
  }
}`,
}

function write(name: string, text: string): void {
  mkdirSync(dirname(join(app, name)), { recursive: true })
  writeFileSync(join(app, name), text)
}

for (const [name, text] of Object.entries(FILES)) write(name, text)
write('package.json', '{}')
const { packages } = JSON.parse(readFileSync('extras/bundlers/package-lock.json', 'utf8'))
const specs = ['next', 'react', 'react-dom'].map((name) => {
  return `${name}@${packages[`node_modules/${name}`].version}`
})
const packed = await run('.', ['npm', 'pack', '--ignore-scripts', '--pack-destination', app])
const flags = ['--prefer-offline', '--ignore-scripts', '--no-audit', '--no-fund']
await run(app, ['npm', 'install', ...flags, ...specs, `./${packed.stdout.trim()}`])

/** Starts a second host of the carts, which is the application's seed. */
async function startSeed(t: Test) {
  const cluster = await joinCluster()
  t.teardown(() => cluster.close())
  const joined = new Set<string>()
  cluster.on('member', ({ id, isSelf }) => void (isSelf || joined.add(id)))
  class Cart extends Entity {
    state = 0
    add(): number {
      return ++this.state
    }
  }
  entities(cluster, 'carts', Cart, { store: memoryStore() })
  return { cluster, joined, env: { SEEDS: cluster.self.endpoint, NEXT_TELEMETRY_DISABLED: '1' } }
}

/** Starts Next.js, and resolves with a function that requests a path. */
async function serve(t: Test, command: string, env: object, joined: ReadonlySet<string>) {
  const port = await freePort()
  const args = [NEXT, command, '--hostname=127.0.0.1', `--port=${port}`]
  // `next dev` starts a second process, which the teardown reaches through the process group.
  const child = spawn(process.execPath, args, {
    cwd: app,
    env: { PATH: process.env.PATH, ...env },
    detached: true,
  })
  const exited = once(child, 'exit')
  t.teardown(() => {
    if (child.exitCode === null) process.kill(-child.pid!, 'SIGKILL')
    return exited
  })
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text))
  await until(() => joined.size > 0, 120_000).catch(() => Promise.reject(new Error(output)))
  return async (path: string): Promise<string> => {
    const response = await fetch(`http://127.0.0.1:${port}${path}`)
    if (!response.ok) throw new Error(`${path} returned ${response.status}: ${output}`)
    return response.text()
  }
}

await t.test('in next start, one member serves the routes and the pages', async (t) => {
  t.setTimeout(400_000)
  const { joined, env } = await startSeed(t)
  await run(app, [process.execPath, NEXT, 'build'], env)
  t.equal(joined.size, 0, 'the build joins no cluster')
  const get = await serve(t, 'start', env, joined)
  t.equal(await get('/add'), 'first 1')
  t.match(await get('/'), 'page 2')
  t.match(await get('/again'), /^true .*another copy of gyre/)
  t.equal(await get('/add'), 'first 3')
  t.equal(joined.size, 1)
})

await t.test('on SIGTERM, next start finishes its requests, and the member leaves', async (t) => {
  t.setTimeout(400_000)
  const { cluster, joined, env } = await startSeed(t)
  const get = await serve(t, 'start', { ...env, NEXT_MANUAL_SIG_HANDLE: 'true' }, joined)
  await until(async () => (await get('/ready')) === 'true', 60_000)
  t.equal(await get('/stop'), 'stop 1')
  t.equal(await get('/ready'), 'false')
  const [id] = joined
  await until(() => /left|faulty/.test(cluster.member(id)!.state), 60_000)
  t.equal(cluster.member(id)!.state, 'left')
})

await t.test('in next dev, the member and its entities survive edits', async (t) => {
  t.setTimeout(400_000)
  const { joined, env } = await startSeed(t)
  const get = await serve(t, 'dev', env, joined)
  t.equal(await get('/add'), 'first 1')
  t.match(await get('/'), 'page 2')
  let count = 2
  for (const file of ['cart.js', 'service.js']) {
    appendFileSync(join(app, file), `\nexport const edited = '${file}'\n`)
    write('app/add/route.js', routeOf(file))
    let response = ''
    await until(async () => (count++, (response = await get('/add')).startsWith(file)), 60_000)
    t.equal(response, `${file} ${count}`)
  }
  t.equal(joined.size, 1)
})
