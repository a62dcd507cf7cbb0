import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join as joinPath } from 'node:path'
import t from 'tap'
import { overloadProblem } from '../../lib/base/load/overload-problem.js'
import { run } from '../../lib/cli/dispatch.js'
import { observe } from '../../lib/observe/index.js'
import { FakeTerminal } from '../cli/terminal.js'
import { join } from '../support/real-cluster.js'

const TOKEN = 'a-token-that-is-long-enough-for-the-server'

t.test(
  'an overload keeps the exit code, and its key needs the admin token over HTTP',
  async (t) => {
    const member = await join(t)
    const overload = { bottleneck: 'key', key: 'secret"\n', since: 0 } as const
    const problems = [overloadProblem('entity type "carts"', overload, ['one key', 'split it'], 0)]
    member.addStatus(() => ({ adapter: 'entities', name: 'carts', problems }))
    const folder = mkdtempSync(joinPath(tmpdir(), 'gyre-overload-'))
    const tokenFile = joinPath(folder, 'token')
    writeFileSync(tokenFile, TOKEN, { mode: 0o600 })
    const server = observe(member, { tokenFile })
    t.teardown(() => server.close().then(() => rmSync(folder, { recursive: true })))
    const url = await server.listen()

    for (const path of ['status', 'cluster']) {
      const text = await (await fetch(url + path)).text()
      t.match(text, 'wait for one key"', path)
      t.notMatch(text, 'secret', path)
    }
    const headers = { authorization: `Bearer ${TOKEN}` }
    t.match(await (await fetch(`${url}status`, { headers })).text(), 'the busiest key is \\"secret')
    t.equal((await fetch(`${url}readyz`)).status, 200)

    const terminal = new FakeTerminal()
    t.equal(await run(['status', '--member', member.self.endpoint], terminal), 0)
    t.match(
      terminal.lines.join(' ').replaceAll(/\s+/g, ' '),
      String.raw`the busiest key is "secret\"\n"`,
    )
  },
)
