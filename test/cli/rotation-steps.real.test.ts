import { appendFileSync, copyFileSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { run } from '../../lib/cli/dispatch.js'
import { joinCluster, newKey } from '../../lib/index.js'
import { parseKey } from '../../lib/network/encryption/index.js'
import { until } from '../support/until.js'
import { FakeTerminal } from './terminal.js'

const PAGE = readFileSync('docs/operations/encryption.md', 'utf8')

t.test("a service that reads its key file can restart during the manual's rotation", async (t) => {
  const folder = t.testdir()
  const [keyFile, newKeyFile] = ['cluster.key', 'new.key'].map((name) => join(folder, name))
  async function start(...seeds: string[]) {
    const keys = readFileSync(keyFile, 'utf8')
    const cluster = await joinCluster({ cluster: 'shop', keys, seeds })
    t.teardown(() => cluster.close())
    return cluster
  }
  /** Runs the manual's command that matches `pattern`. */
  async function gyre(pattern: RegExp, member = ''): Promise<string> {
    const words = pattern.exec(PAGE)![0].replace('10.0.0.5:7946', member).split(' ')
    const args = words.map((word) => (word.endsWith('.key') ? join(folder, word) : word))
    const terminal = new FakeTerminal()
    t.equal(await run(args, terminal), 0, [words.join(' '), ...terminal.errors].join('\n'))
    return terminal.lines.join('\n')
  }

  await gyre(/keygen cluster\.key/)
  const first = await start()
  const { endpoint } = first.self
  let second = await start(endpoint)
  async function restart(): Promise<void> {
    await second.leave()
    await until(() => first.members.length === 1)
    second = await start(endpoint)
    await until(() => first.members.length === 2 && second.members.length === 2)
  }

  await gyre(/keygen new\.key/)
  appendFileSync(keyFile, readFileSync(newKeyFile))
  await restart()
  await gyre(/keys rotate .*/, endpoint)
  const { id } = parseKey(readFileSync(newKeyFile, 'utf8'))
  const listed = await gyre(/keys list .* new\.key/, endpoint)
  t.same(listed.match(/\b[0-9a-f]{8}\b/g), [id], listed)
  copyFileSync(newKeyFile, keyFile)
  await restart()
  t.same([first.keys!.used, second.keys!.used], [id, id])
})

t.test('the option keys accepts every form of a key file', async (t) => {
  const [active, next] = [newKey(), newKey()]
  const lines = ['\uFEFF# The keys of the shop', '', ` ${active} # active`, next]
  const texts = ['\n', '\r\n', '\r'].map((end) => lines.join(end))
  const files = [...texts, Buffer.from(texts[0]), Buffer.from(texts[1], 'utf16le')]
  const peer = await joinCluster({ keys: [next, active] })
  t.teardown(() => peer.close())
  for (const keys of [...files, [Buffer.from(active), `# next\n${next}\n`]]) {
    const cluster = await joinCluster({ keys, seeds: [peer.self.endpoint] })
    t.teardown(() => cluster.close())
    await until(() => cluster.members.length > 1)
    t.equal(cluster.keys!.used, parseKey(active).id)
  }
  for (const keys of ['', '# none\n', [active, '']])
    await t.rejects(joinCluster({ keys }), { code: 'BAD_OPTION', message: /at least one key/ })
  for (const keys of [`${active}\nshort`, new Uint8Array(31), new Uint8Array(64)])
    await t.rejects(joinCluster({ keys }), { code: 'BAD_OPTION', message: /expected 32 bytes/ })
})
