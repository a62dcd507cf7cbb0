import { readFileSync } from 'node:fs'
import t from 'tap'
import { run } from '../../../lib/cli/dispatch.js'
import { entities, memoryStore } from '../../../lib/entities/index.js'
import { FakeTerminal } from '../../cli/terminal.js'
import { SharedStore } from '../../support/accounts.js'
import { cluster } from '../../support/real-cluster.js'
import { until } from '../../support/until.js'
import { TOKEN, startAdminServer } from '../../support/admin-server.js'
import { Job, Site } from '../../support/failing-jobs.js'

t.test('tasks are listed, retried and cancelled through a member without entities', async (t) => {
  const [[agent, ...hosts], site, store] = [await cluster(t, 3), new Site(), new SharedStore()]
  const [jobs] = hosts.map((host) => {
    host.on('fault', () => {})
    return entities(host, 'jobs', Job, { store, env: site, taskGroup: (key) => key.split('/')[0] })
  })
  await until(() => agent.members.filter(({ rings }) => rings.length > 0).length === 2)
  const { url, tokenFile } = await startAdminServer(t, agent, t.testdir())
  /** Resolves with the exit code, followed by the output without its progress. */
  const gyre = async (line: string, terminal = new FakeTerminal()): Promise<string> => {
    const code = await run(
      [...line.split(' '), '--member', url, '--token-file', tokenFile],
      terminal,
    )
    const errors = terminal.errors.filter((one) => !/^selected.*\d$/.test(one))
    return `${code} ${[...terminal.lines, ...errors].join('\n')}`
  }
  const post = async (verb: string, body: object, token = TOKEN): Promise<string> => {
    const init = { method: 'POST', headers: { authorization: `Bearer ${token}` } }
    const request = JSON.stringify({ type: 'jobs', ...body })
    const response = await fetch(`${url}tasks/${verb}`, { ...init, body: request })
    return `${response.status} ${await response.text()}`
  }

  t.match(await gyre('tasks retry jobs'), /^0 retried 0 of 0 .*\n.* the option keepFailedMs/)
  const keys = ['a/1', 'a/alarm', 'b/\u001b[2J']
  for (const key of keys) await jobs.get(key).submit()
  await until(async () => (await gyre('tasks list jobs')).includes('listed 3 failed;'))
  t.match(
    await gyre('tasks list jobs --group b --status failed'),
    /^0 b\/\\u001b\[2J {2}run {2}failed \d+ s ago, attempt 1, group b: 503 for b.*\nlisted 1 failed/,
  )
  t.match(await gyre('tasks list jobs --prefix a/1 --json'), /^0 {"key":"a\/1","name":"run",/)
  t.match(await gyre('entities show jobs a/1'), /run\("input"\) failed .* expires in .*: 503/)

  const helpOf = (): string | undefined =>
    agent.status().troubles.find(({ code }) => code === 'TASKS_FAILING')?.help
  for (let count = 0; count < 3; count++) {
    await jobs.get('a/1').submit()
    await until(async () => (await jobs.get('a/1').status()) === 'failed')
  }
  await until(() => helpOf() !== undefined)
  const [recommended] = /(?<=gyre )tasks list[^;]* failed(?=;)/.exec(helpOf()!) ?? ['']
  t.match(await gyre(recommended), 'listed 3 failed')

  site.hangs = true
  t.equal(await gyre('tasks retry jobs --dry-run'), '0 would retry 3 failed tasks of "jobs"')
  t.equal(
    await gyre('tasks retry jobs --group='),
    '0 retried 0 of 0 failed tasks of "jobs"\na failed task with a callback is kept only if it has the option keepFailedMs, and only for that time',
  )
  t.equal(await gyre('tasks retry jobs --group a'), '0 retried 2 of 2 failed tasks of "jobs"')
  t.match(await post('retry', { group: 'b' }), /^200 {"selected":1,"changed":1,/)
  await until(async () => (await gyre('tasks list jobs --status active')).endsWith('3 running'))

  for (const verb of ['list', 'cancel']) {
    const terminal = new FakeTerminal()
    terminal.interrupt()
    t.match(await gyre(`tasks ${verb} jobs`, terminal), /^1 ($|.*safe to repeat)/)
  }
  t.match(await gyre('tasks list jobs --status done'), /^64 .*status: expected "waiting" or/)
  t.match(await gyre('tasks cancel jobs --status failed'), /^64 .*does not accept --status/)
  t.match(await gyre('tasks cancel jbos'), /^64 .*has not registered the entity type "jbos"/s)
  t.match(await post('cancel', {}, 'another token'), /^401 /)
  t.equal((await fetch(`${url}tasks/list?type=jobs`)).status, 401)
  t.match(await post('cancel', { grup: 'a' }), /^400 .*did you mean group/)
  t.match(await post('cancel', { tasks: [{ key: 'a/1' }] }), /^400 .*key, name and id/)
  t.match(await post('cancel', { tasks: [], dryRun: true }), /^400 .*either tasks or dryRun/)

  t.equal(
    await gyre('tasks cancel jobs --prefix a/'),
    '0 cancelled 2 of 2 tasks of "jobs"\ncallbacks that have started a task or set an alarm: 1\n  jobs("a/alarm").run',
  )
  store.rows('jobs').set('damaged', { etag: 'e', data: '{"tasks"', wakeAt: 0 })
  t.match(await gyre('tasks list jobs'), /^1 .*may be incomplete, because the record of "damaged"/s)
  t.match(await gyre('tasks cancel jobs --json'), /^1 {.*"changed":1,.*"errors":\[{"key":"damaged"/)
})

t.test("the runbook's commands handle an outage, failed tasks and a bad import", async (t) => {
  const [hosts, site] = [await cluster(t, 2), new Site()]
  const [carts] = hosts.map((host) => {
    host.on('fault', () => {})
    return entities(host, 'carts', Job, {
      store: memoryStore(),
      env: site,
      maxTasks: 1,
      ring: { slots: 16 },
    })
  })
  const { url, tokenFile } = await startAdminServer(t, hosts[0], t.testdir())
  const [section] = readFileSync('docs/guides/task-operations.md', 'utf8').split('\n## Limit tasks')
  const blocks = [...section.matchAll(/```sh\n(.*?)\n```/gs)].map(([, text]) => text.split('\n'))
  const runNextBlock = async (): Promise<void> => {
    for (const line of blocks.shift()!) {
      const words = line.match(/"[^"]*"|\S+/g)!.slice(1, -4)
      const terminal = new FakeTerminal()
      const code = await run([...words, '--member', url, '--token-file', tokenFile], terminal)
      t.equal(code, 0, words.join(' '))
      t.comment([...terminal.lines, ...terminal.errors].join('\n'))
    }
  }
  const submit = (...keys: string[]) => Promise.all(keys.map((key) => carts.get(key).submit()))
  const reach = (key: string, status: string) =>
    until(async () => (await carts.get(key).status()) === status)

  await submit('early')
  await reach('early', 'failed')
  await runNextBlock()
  await submit('late')
  site.isDown = false
  await runNextBlock()
  await reach('late', 'completed')
  await runNextBlock()
  await reach('early', 'completed')

  site.hangs = true
  const imported = Array.from({ length: 20 }, (_, at) => `import-7/${at}`)
  await submit(...imported)
  await submit('good')
  await runNextBlock()
  const runs = site.runs.length
  for (const key of imported) t.equal(await carts.get(key).status(), 'stopped')
  t.equal(site.runs.includes('good input'), false)
  site.hangs = false
  await runNextBlock()
  await reach('good', 'completed')
  t.same([site.runs.length, blocks], [runs + 1, []])
})
