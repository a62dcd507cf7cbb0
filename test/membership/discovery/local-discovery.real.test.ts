import { spawnSync } from 'node:child_process'
import {
  chmodSync,
  chownSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join as pathTo } from 'node:path'
import t, { type Test } from 'tap'
import { parseEndpoint } from '../../../lib/base/endpoint.js'
import { seedsOf } from '../../../lib/membership/discovery/index.js'
import { localSeeds } from '../../../lib/membership/discovery/local.js'
import { posix } from '../../support/systems.js'
import { join } from '../../support/real-cluster.js'
import { until } from '../../support/until.js'

// Tests the seed `local:NAME` in a temporary folder that stands in for /tmp.

const uid = process.geteuid?.()
const NOBODY = 65_534
const seeds = ['local:shop']
const endpoint = parseEndpoint('127.0.0.1:1')
const systemTmp = tmpdir()

/** Gives the test its own temporary folder, and returns the folder for the entries of `shop`. */
function useFolder(t: Test): string {
  const tmp = mkdtempSync(pathTo(systemTmp, 'gyre-local-'))
  chmodSync(tmp, 0o1777)
  process.env.TMPDIR = process.env.TEMP = tmp
  t.teardown(() => rmSync(tmp, { recursive: true }))
  return pathTo(tmp, `gyre-${uid ?? 'user'}`, 'shop')
}

/** Writes the entry of an imaginary process, which by default has this process's id. */
function writeEntry(folder: string, name: string, fields: object): string {
  const before = readdirSync(folder)
  const withdraw = localSeeds('shop').announce!(endpoint, name)
  const file = readdirSync(folder).find((one) => !before.includes(one))!
  const entry = JSON.parse(readFileSync(pathTo(folder, file), 'utf8'))
  withdraw()
  const path = pathTo(folder, `${name}.member`)
  writeFileSync(path, JSON.stringify({ ...entry, ...fields }))
  return path
}

t.test('members that start together find each other, and no other application', async (t) => {
  const folder = useFolder(t)
  const [mail, ...shop] = await Promise.all([
    join(t, { seeds: ['local:mail'] }),
    ...Array.from({ length: 12 }, () => join(t, { seeds })),
  ])
  await until(() => shop.every(({ members }) => members.length === 12))
  t.equal(mail.members.length, 1)
  t.notOk(mail.alone, 'the only process of an application does not miss any peer')
  t.match(mail.id, new RegExp(`:\\d+-${process.pid}$`))
  await Promise.all([shop[0].leave(), shop[1].close()])
  t.equal(readdirSync(folder).length, 10, 'a member removes its entry when it stops')
})

t.test('a process that has taken over the port of an entry is not joined', async (t) => {
  const folder = useFolder(t)
  const source = localSeeds('shop')
  const stranger = await join(t, { seeds: ['local:mail'] })
  const { endpoint } = stranger.self
  writeEntry(folder, 'killed', { endpoint })
  const member = await join(t, { seeds })
  t.same([member.members.length, stranger.members.length], [1, 1])
  await t.rejects(member.join('local:shop'), { code: 'SEED_UNREACHED' })

  writeEntry(folder, 'current', { endpoint, id: stranger.id })
  const { ids } = await seedsOf([source, 'local:mail']).find()
  t.same(ids?.get(endpoint)?.toSorted(), ['killed', stranger.id, stranger.id].toSorted())
  await member.join('local:shop')
  t.equal(member.members.length, 2, 'the member that an entry names is joined')
})

t.test('stale entries are removed, and damaged entries are ignored', async (t) => {
  const folder = useFolder(t)
  const source = localSeeds('shop')
  const { pid } = spawnSync(process.execPath, ['--version'])
  writeEntry(folder, 'exited', { pid })
  writeEntry(folder, 'container', { pid, pidNamespace: 'pid:[1]' })
  writeEntry(folder, 'running', {})
  utimesSync(writeEntry(folder, 'reused-pid', {}), 1, 1)
  writeEntry(folder, 'damaged', { endpoint: 'nowhere' })
  writeFileSync(pathTo(folder, 'unfinished.member'), '')
  writeFileSync(pathTo(folder, 'notes.txt'), '')
  utimesSync(pathTo(folder, 'notes.txt'), 1, 1)
  const { ids, ...found } = await source.find()
  t.same(found, { endpoints: [endpoint], failures: [] })
  t.same(ids?.get(endpoint)?.toSorted(), ['container', 'running'])
  const kept = ['container', 'damaged', 'notes', 'running', 'unfinished']
  t.same(
    readdirSync(folder)
      .map((file) => file.split('.')[0])
      .toSorted(),
    kept,
  )
})

t.test('a member renews its entry, and restores it after a cleanup of /tmp', async (t) => {
  const folder = useFolder(t)
  // Without a user id, as on Windows, the folder has a fixed name.
  const source = localSeeds('shop', { renewMs: 5, uid: undefined })
  const base = pathTo(dirname(dirname(folder)), 'gyre-user')
  const withdraw = source.announce!(endpoint, 'a')
  const path = pathTo(base, 'shop', readdirSync(pathTo(base, 'shop'))[0])
  utimesSync(path, 1, 1)
  await until(() => statSync(path).mtimeMs > 1_000)
  rmSync(base, { recursive: true })
  await until(async () => (await source.find()).endpoints.length === 1)
  withdraw()
  t.same((await source.find()).endpoints, [])
})

t.test('the application name is required, and cannot be a path', async (t) => {
  useFolder(t)
  for (const seed of ['local:', 'local:../shop', 'local:Shop', `local:${'a'.repeat(65)}`]) {
    t.throws(() => seedsOf([seed]), { code: 'BAD_ENDPOINT', message: /expected local:NAME/ })
  }
  t.doesNotThrow(() => seedsOf(['local:7946']), 'a host named "local" is still a host')
})

t.test('a folder that is not private makes the join fail', posix, async (t) => {
  const folder = useFolder(t)
  const [base, tmp] = [dirname(folder), dirname(dirname(folder))]
  const code = 'SEEDS_UNREADABLE'
  const source = localSeeds('shop')
  for (const path of [folder, base]) {
    chmodSync(path, 0o770)
    await source.find()
    t.equal(statSync(path).mode & 0o777, 0o700, 'the access that a volume mount grants is removed')
    chmodSync(path, 0o755)
    await t.rejects(join(t, { seeds }), { code, message: `other users have access to ${path};` })
    rmSync(path, { recursive: true })
    symlinkSync(mkdtempSync(pathTo(tmp, 'target-')), path)
    await t.rejects(join(t, { seeds }), { code, message: `${path} is a symbolic link` })
  }
  t.match(
    await source.find(),
    { endpoints: { length: 0 }, failures: [{ code }] },
    'a later lookup fails too',
  )
  t.throws(() => localSeeds('shop', { uid: uid! + 1 }), { code, message: /another user/ })
  t.throws(() => localSeeds('shop', { tmp: pathTo(tmp, 'missing') }), {
    code,
    message: /ENOENT.*TMPDIR/,
  })
})

t.test(
  'another user can neither read nor plant entries',
  { skip: uid !== 0 && 'only root may act as another user' },
  async (t) => {
    const folder = useFolder(t)
    const base = dirname(folder)
    const succeeds = (command: string): boolean => {
      return spawnSync('sh', ['-c', command], { uid: NOBODY, gid: NOBODY, cwd: '/' }).status === 0
    }
    t.ok(succeeds(`mkdir -m 700 ${base} ${folder}`), 'the other user creates the folder first')
    await t.rejects(join(t, { seeds }), { message: `belongs to another user (uid ${NOBODY})` })
    t.same(readdirSync(folder), [])
    rmSync(base, { recursive: true })

    const umask = process.umask(0)
    const member = await join(t, { seeds }).finally(() => process.umask(umask))
    const entry = pathTo(folder, readdirSync(folder)[0])
    t.equal(statSync(entry).mode & 0o777, 0o600)
    const commands = [
      `ls ${base}`,
      `cat ${entry}`,
      `touch ${folder}/a.member`,
      `mv ${base} ${base}x`,
    ]
    for (const command of commands) t.notOk(succeeds(command), command.split(' ')[0])

    // Even inside the folder, files of other users and symbolic links do not count.
    chownSync(writeEntry(folder, 'foreign', {}), NOBODY, NOBODY)
    mkdirSync(pathTo(folder, 'folder.member'))
    const target = pathTo(dirname(base), 'target')
    writeFileSync(target, JSON.stringify({ id: 'linked', endpoint, pid: process.pid }))
    symlinkSync(target, pathTo(folder, 'link.member'))
    t.same((await localSeeds('shop').find()).endpoints, [member.self.endpoint])
  },
)
