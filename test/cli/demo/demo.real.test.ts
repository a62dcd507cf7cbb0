import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import t from 'tap'
import { demo } from '../../../lib/cli/demo/demo.js'
import { spawnMemberProcess } from '../../../lib/cli/demo/member-process.js'
import '../../support/children.js'
import { FakeTerminal } from '../terminal.js'

t.test('the demo ends when a member exits unasked', async (t) => {
  const main = pathToFileURL(join(t.testdir({ 'main.js': 'process.exit(64)' }), 'main.js'))
  const spawnMember = (options, report) => spawnMemberProcess(options, report, main)
  const terminal = new FakeTerminal()
  t.equal(await demo(['--profile', 'lan'], terminal, spawnMember, 10_000), 1)
  t.match(terminal.errors.at(-1), 'cannot continue, because member-1 has exited (code 64)')
})
