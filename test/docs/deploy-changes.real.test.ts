import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { run } from '../../lib/cli/dispatch.js'
import { Entity, entities } from '../../lib/entities/index.js'
import { observe } from '../../lib/observe/index.js'
import { FakeTerminal } from '../cli/terminal.js'
import { SharedStore } from '../support/accounts.js'
import { cluster } from '../support/real-cluster.js'

class Visits extends Entity {
  state = { count: 0 }

  add(): number {
    return ++this.state.count
  }
}

t.test('the commands of the guide rename a type, and rename it back', async (t) => {
  const folder = t.testdir()
  writeFileSync(join(folder, 'token'), 'a token of sixteen characters', { mode: 0o600 })
  const [[member], store] = [await cluster(t, 1), new SharedStore()]
  const server = observe(member, { tokenFile: join(folder, 'token') })
  t.teardown(() => server.close())
  const address = await server.listen()
  const guide = readFileSync('docs/guides/deploy-changes.md', 'utf8')
  const [exporting, importing] = guide.match(/(?<=^gyre )entities .*/gm)!
  let visits = entities(member, 'visits', Visits, { store })
  t.equal(await visits.get('ann').add(), 1)

  async function rename(to: string, ...flags: string[]): Promise<void> {
    const { name } = visits
    const file = join(folder, `${name}.jsonl`)
    const own: Record<string, string> = {
      visits: name,
      'visits.jsonl': file,
      'localhost:9700': address,
      'admin.token': join(folder, 'token'),
    }
    const argsOf = (line: string): string[] => line.split(' ').map((word) => own[word] ?? word)
    t.equal(await run(argsOf(exporting), new FakeTerminal()), 0)
    await visits.close()
    visits = entities(member, to, Visits, { store })
    const renamed = readFileSync(file, 'utf8').replace(`"type":"${name}"`, `"type":"${to}"`)
    writeFileSync(file, renamed.replace(/,"sha256":"\w+"/, ''))
    t.equal(await run([...argsOf(importing), ...flags], new FakeTerminal()), 0)
  }
  await rename('visitors')
  t.equal(await visits.get('ann').add(), 2)
  await rename('visits', '--overwrite')
  t.equal(await visits.get('ann').add(), 3)
})
