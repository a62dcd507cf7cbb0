import { execFile } from 'node:child_process'
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import t from 'tap'
import '../support/children.js'

// gyre imports private files of undici, which an update could move or change. The other tests use the
// version in the lock file, whereas a new installation gets the newest version in gyre's range.

const PROGRAM = `
import { once } from 'node:events'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { joinCluster } from 'gyre'
import { httpOnRing, pathPart } from 'gyre/http'

async function start(id, seeds) {
  const cluster = await joinCluster({ id, bind: '127.0.0.1:0', seeds })
  const ring = cluster.ring('web', { slots: 8 })
  const app = async (request, response) => response.end(id + ' received ' + (await text(request)))
  const server = createServer(httpOnRing(ring, { keyOf: pathPart(1) }, app)).listen(0, '127.0.0.1')
  await once(server, 'listening')
  return { cluster, ring, url: 'http://127.0.0.1:' + server.address().port }
}
const entry = await start('entry', [])
const owner = await start('owner', [entry.cluster.self.endpoint])
const keys = Array.from({ length: 100 }, (_, index) => 'key-' + index)
const isRemote = (key) => owner.ring.owns(key) && !entry.ring.owns(key)
while (!keys.some(isRemote)) await new Promise((resolve) => setTimeout(resolve, 50))
const response = await fetch(entry.url + '/' + keys.find(isRemote), { method: 'POST', body: 'hello' })
console.log(response.status, await response.text())
process.exit()
`

t.test('httpOnRing proxies a request with the newest version of undici in the range', async (t) => {
  t.setTimeout(300_000)
  const cwd = mkdtempSync(join(tmpdir(), 'gyre-undici-'))
  t.teardown(() => rmSync(cwd, { recursive: true }))
  const env = { ...process.env, NODE_OPTIONS: '' }
  const run = async (command, ...args) =>
    (await promisify(execFile)(command, args, { cwd, env })).stdout
  const { name, type, exports, imports, dependencies } = JSON.parse(
    readFileSync('package.json', 'utf8'),
  )
  writeFileSync(
    join(cwd, 'package.json'),
    JSON.stringify({ name, type, exports, imports, dependencies }),
  )
  writeFileSync(join(cwd, 'proxy.js'), PROGRAM)
  cpSync('dist', join(cwd, 'dist'), { recursive: true })

  const listed = await run(
    'npm',
    'view',
    `undici@${dependencies.undici}`,
    'version',
    '--json',
    '--prefer-online',
  )
  const newest = [JSON.parse(listed)]
    .flat()
    .sort(new Intl.Collator('en', { numeric: true }).compare)
    .at(-1)
  await run('npm', 'install', `undici@${newest}`, '--ignore-scripts', '--no-audit', '--no-fund')
  t.equal(await run(process.execPath, 'proxy.js'), '200 owner received hello\n', `undici ${newest}`)
})
