import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { newKey } from '../../../lib/index.js'
import { NetworkNamespace, withoutNamespaces } from '../../support/namespace.js'
import { until } from '../../support/until.js'

// An agent listens as in the shipped manifests, and the built command queries it from another host.

const SERVER = '10.9.0.1'
const options = { skip: withoutNamespaces(), timeout: 120_000 }

t.test('every command reads the status from another host with the token', options, async (t) => {
  const dir = t.testdir()
  const [key, token] = ['key', 'token'].map((name) => join(dir, name))
  for (const file of [key, token]) writeFileSync(file, newKey(), { mode: 0o600 })
  const [server, client] = [new NetworkNamespace(t), new NetworkNamespace(t)]
  server.connect(client)
  server.run('ip', 'address', 'add', `${SERVER}/24`, 'dev', 'wire')
  client.run('ip', 'address', 'add', '10.9.0.2/24', 'dev', 'wire')
  const common = ['--key-file', key, '--token-file', token, '--ring', 'jobs']
  const agents = [
    server.agent('a', ...common, '--observe', '0.0.0.0:9700'),
    server.agent('b', ...common, '--observe', '0.0.0.0:9701', '--public-status'),
  ]
  await until(() => agents.every(({ endpoint }) => endpoint !== ''), 60_000)

  /** Resolves with the exit code and the output. A command that keeps running is interrupted. */
  async function gyre(line: string, ...variables: string[]): Promise<string> {
    const command = ['env', ...variables, process.execPath, 'dist/lib/cli/main.js']
    const child = client.spawn([...command, ...line.split(' ')], 'pipe')
    let output = ''
    child.stdout!.on('data', (text) => {
      output += text
      // A second signal could arrive while the process is exiting and no longer has a handler.
      if (line.startsWith('top') && !output.endsWith('…\n') && !child.killed) child.kill('SIGINT')
    })
    child.stderr!.on('data', (text) => (output += text))
    const [code] = await once(child, 'close')
    return `${code} ${output}`
  }

  const member = `--member ${SERVER}:9700`
  for (const [command, expected] of [
    ['status --all', /as seen by a/],
    ['top', /as seen by a/],
    ['links', /\ba\b/],
    ['explain', /a is alive/],
    [`keys list --key-file ${key}`, /1 of 1/],
    ['plan jobs', /slots/],
  ] as const) {
    const output = await gyre(`${command} --member http://${SERVER}:9700 --token-file ${token}`)
    t.match(output, /^0 /, command)
    t.match(output, expected, command)
  }
  const denial = /^64 .*need that token.*--public-status.*pass the admin token with --token-file/
  for (const command of ['status', 'plan jobs']) t.match(await gyre(`${command} ${member}`), denial)
  const refusal = /^64 .*would cross the network in plaintext/
  t.match(await gyre(`status ${member} --token-file ${token}`), refusal)
  t.match(await gyre(`status --member ${SERVER}:9701 --token-file ${token}`), /^0 .*as seen by b/)
  const variables = [`GYRE_PAGE=http://${SERVER}:9700`, `GYRE_TOKEN_FILE=${token}`]
  t.match(await gyre('explain', ...variables), /a is alive/)
  t.equal(await gyre('completion ids', ...variables), '0 a\n')
})
