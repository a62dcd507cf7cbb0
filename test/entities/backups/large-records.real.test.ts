import { join } from 'node:path'
import t from 'tap'
import { run } from '../../../lib/cli/dispatch.js'
import { Entity, EntityLog, EntityTask, entities } from '../../../lib/entities/index.js'
import { FakeTerminal } from '../../cli/terminal.js'
import { SharedStore } from '../../support/accounts.js'
import { cluster } from '../../support/real-cluster.js'
import { until } from '../../support/until.js'
import { keyOn, never } from '../members.js'
import { startAdminServer } from '../../support/admin-server.js'

/** Each quote takes eight bytes in a backup. */
const TEXT = '""""""""😀'.repeat(45_000)

class Upload extends Entity {
  state = {}
  lines = new EntityLog<string>(this, 'lines')
  jobs = ['a', 'b', 'c'].map(
    (name) => new EntityTask(this, name, (_context: unknown, _text: string) => never()),
  )
  start(): void {
    this.lines.append('x'.repeat(10_000))
    for (const job of this.jobs) job.start(TEXT)
  }
  async logged(): Promise<number> {
    return (await this.lines.read())[0].value.length
  }
}

t.test(
  'a record that exceeds a message is exported and imported through another member',
  async (t) => {
    // The record blocks this process for so long that a quicker profile could declare a member faulty.
    const members = await cluster(t, 2, { profile: 'wan' })
    const [folder, store] = [t.testdir(), new SharedStore()]
    const [other, uploads] = members.map((one) =>
      entities(one, 'uploads', Upload, { store, ring: { slots: 32 } }),
    )
    await Promise.all([other.ring.settled(), uploads.ring.settled()])
    const [key, file] = [keyOn(uploads), join(folder, 'uploads.jsonl')]
    const { url, tokenFile } = await startAdminServer(t, members[0], folder)
    const gyre = async (...args: string[]): Promise<string> => {
      const terminal = new FakeTerminal()
      await run(['entities', ...args, '--member', url, '--token-file', tokenFile], terminal)
      return [...terminal.lines, ...terminal.errors].join()
    }
    const data = (): string => store.rows('uploads').get(key)!.data
    await uploads.get(key).start()
    await until(() => data().includes('"tail":[]'))
    t.ok(JSON.stringify(data()).length > 2 ** 23)
    t.match(await gyre('export', 'uploads', file), /^exported 1 /)
    await uploads.repair(key, { action: 'delete' })
    t.match(await gyre('import', file), /^imported 1 /)
    const tasks = Object.values<any>(JSON.parse(data()).tasks)
    t.same(
      tasks.map(([{ args }]) => JSON.parse(args[0]) === TEXT),
      [true, true, true],
    )
    t.same([store.rows('uploads').get(key)?.wakeAt, await uploads.get(key).logged()], [0, 10_000])
  },
)
