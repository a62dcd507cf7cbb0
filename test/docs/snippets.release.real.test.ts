import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import t, { type Test } from 'tap'
import { newKey } from '../../lib/index.js'
import '../support/children.js'
import { project } from '../package/consumers/project.js'
import { BLOCKS, type Block } from './blocks.js'
import { freePort } from '../support/free-port.js'
import { noPostgres, startPostgres } from '../support/postgres.js'
import { noRedis, startRedis } from '../support/redis.js'

// Runs the documentation's code blocks that need real sockets, each in its own process and with its
// own servers.

const blocks = BLOCKS.filter(({ where, notRun, code }) => {
  // test/examples/examples.release.real.test.ts runs the README's program, and test/docs/tutorial.real.test.ts runs the tutorial.
  // test/deploy/node-cluster.release.real.test.ts runs the files of the PM2 page, and test/docs/web.release.real.test.ts the web guide.
  // test/docs/simulator-guide.slow.test.ts runs the simulator guide, and test/docs/fastify.ts the form for Fastify.
  return (
    notRun === undefined &&
    !code.includes('serverFactory') &&
    !/^(README|docs\/tutorial)|\/(pm2|web|guides\/simulator)\.md/.test(where)
  )
})

/** Runs a program until it exits, and returns its exit code and output. */
async function run(
  t: Test,
  file: string,
  { env = {}, flags = [] }: Started = {},
): Promise<readonly [code: number, printed: string]> {
  const child = spawn(process.execPath, [...flags, file], {
    cwd: dirname(file),
    env: { ...process.env, ...env },
  })
  t.teardown(() => child.kill('SIGKILL'))
  let printed = ''
  for (const stream of [child.stdout, child.stderr]) {
    stream.on('data', (text) => (printed += text))
  }
  const [code] = await once(child, 'exit')
  return [code, printed]
}

interface Started {
  readonly env?: NodeJS.ProcessEnv
  readonly flags?: readonly string[]
}

const folder = (t: Test, { code }: Block, after = ''): string => {
  const files = { 'package.json': '{"type":"module"}', 'block.js': `${code}\n${after}` }
  return join(project(t, files), 'block.js')
}

const USES_POSTGRES = /from '(?:pg|postgres)'|sqlGuard/

/** Returns the reason for skipping a block whose database is not installed. */
function missingDatabaseOf({ code }: Block): string | undefined {
  if (USES_POSTGRES.test(code)) return noPostgres
  return code.includes('redis') ? noRedis : undefined
}

/** Starts the database server that a block needs, if any, and returns its environment variables. */
async function databaseFor(t: Test, { code }: Block): Promise<NodeJS.ProcessEnv> {
  if (USES_POSTGRES.test(code)) {
    const server = await startPostgres()
    t.teardown(() => server.stop())
    const { hostname, port, username } = new URL(server.url)
    return { PGHOST: hostname, PGPORT: port, PGUSER: username, PGDATABASE: 'postgres' }
  }
  if (!code.includes('redis')) return {}
  const port = await freePort()
  const server = await startRedis(port)
  t.teardown(() => server.stop())
  return { REDIS_URL: `redis://127.0.0.1:${port}` }
}

for (const block of blocks.filter(({ needsSockets }) => needsSockets)) {
  t.test(`${block.where} runs`, { skip: missingDatabaseOf(block) }, async (t) => {
    const database = await databaseFor(t, block)
    const listens = block.code.includes('listen(8080)')
    const port = String(await freePort())
    const consul = createServer((_request, response) => {
      response.end(JSON.stringify([{ Service: { Address: '127.0.0.1', Port: Number(port) } }]))
    }).listen(0, '127.0.0.1')
    t.teardown(() => consul.close())
    await once(consul, 'listening')
    const { port: consulPort } = consul.address() as { readonly port: number }
    const code = block.code
      .replace('listen(8080)', `listen(${port}, '127.0.0.1')`)
      .replace(':8500', `:${consulPort}`)
      .replace('/etc/gyre/seeds', join(t.testdirName, 'seeds'))
    const opened = /const (\w+) = cluster\.ring/.exec(code)?.[1]
    const store = /const (\w+) = (?:postgres|redis)Store/.exec(code)?.[1]
    const file = folder(t, { ...block, code }, `await finish(${opened}, ${store})`)
    const reader = pathToFileURL('test/docs/reader.js').href
    const env = { GYRE_KEY: newKey(), ...database, ...(listens && { SERVICE_PORT: port }) }
    const [exit, printed] = await run(t, file, { env, flags: [`--import=${reader}`] })
    t.equal(exit, 0, printed)
  })
}
