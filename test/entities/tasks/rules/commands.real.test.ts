import { fork } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { run } from '../../../../lib/cli/dispatch.js'
import { FakeTerminal } from '../../../cli/terminal.js'
import '../../../support/children.js'
import { noPostgres, startPostgres } from '../../../support/postgres.js'
import { rounds } from '../../../support/rounds.js'
import { until } from '../../../support/until.js'

const ENTITIES = rounds(100_000, 3_000)

t.test(
  'an operator pauses and limits three hosts on PostgreSQL',
  { skip: noPostgres },
  async (t) => {
    const server = await startPostgres()
    const tokenFile = join(t.testdir(), 'token')
    writeFileSync(tokenFile, 'a token of sixteen characters', { mode: 0o600 })
    const starts: { key: string; startedAt: number }[] = []
    const hosts: any[] = []
    const stopAll = (): Promise<unknown> =>
      Promise.all(hosts.splice(0).map(({ child }) => child.kill('SIGKILL') && once(child, 'exit')))
    t.teardown(() => stopAll().then(() => server.stop()))
    const add = async (env = {}): Promise<void> => {
      const seeds = hosts.map(({ endpoint }) => endpoint)
      const settings = JSON.stringify({
        id: `host-${hosts.length}`,
        url: server.url,
        seeds,
        tokenFile,
      })
      const options = { execArgv: [], env: { ...process.env, ...env } }
      const child = fork(new URL('rule-host.js', import.meta.url), [settings], options)
      const host = { child, isDone: false }
      child.on('message', (one: any) => (one.key ? starts.push(one) : Object.assign(host, one)))
      hosts.push(host)
      await once(child, 'message')
    }
    const submit = async (group: string, count: number): Promise<void> => {
      Object.assign(hosts[0], { isDone: false }).child.send({ group, count })
      await until(() => hosts[0].isDone)
    }
    /** Resolves with the exit code, followed by the output. */
    const gyre = async (line: string, hasToken = true): Promise<string> => {
      const terminal = new FakeTerminal()
      const access = ['--member', hosts[0].admin, ...(hasToken ? ['--token-file', tokenFile] : [])]
      const code = await run([...line.split(' '), ...access], terminal)
      const output = [...terminal.lines, ...terminal.errors].join('\n')
      t.comment(`$ gyre ${line}\n${output}`)
      return `${code} ${output}`
    }
    const startsAfter = (time: number): string[] =>
      starts.filter(({ startedAt }) => startedAt > time).map(({ key }) => key)

    for (let count = 0; count < 3; count++) await add()
    await submit('acme', ENTITIES)
    const sentAt = Date.now()
    t.match(
      await gyre('tasks pause hooks --reason outage'),
      /^0 hooks: all tasks are paused \(outage\); set .* ago; \d{3,} waiting, \d+ running$/,
    )
    const pausedAt = Date.now()
    t.comment(`the pause of ${ENTITIES} entities took ${pausedAt - sentAt} ms`)
    await submit('zenith', 20)
    await sleep(1_000)
    t.same(startsAfter(pausedAt), [])

    t.match(
      await gyre('tasks limit hooks --group acme --running 2 --rate 30/min'),
      /^0 .*\n.*limited to 2 running and 30\/min/,
    )
    t.match(
      await gyre('status --all'),
      /entities hooks on 3 members: all tasks are paused \(outage\); set .* ago; \d{3,} waiting/,
    )
    const anonymous = await gyre('status --all', false)
    t.match(anonymous, /all tasks of one group are limited/)
    t.notMatch(anonymous, /acme|outage/)
    t.match(await gyre('tasks resume hooks', false), /^[^0].*admin token/)
    t.equal((await fetch(new URL('tasks/rules?type=hooks', hosts[0].admin))).status, 401)
    t.match(await gyre('tasks resume hooks --group acme'), /^1 .*nothing was resumed/s)
    for (const flags of ['', ' --rate 10', ' --rate 1/d', ' --running many'])
      t.match(await gyre(`tasks limit hooks${flags}`), /^64 /)
    t.match(await gyre('tasks limit hooks --running 0'), /^[^0].*pause the tasks instead/)
    t.match(await gyre('tasks pause hooks --group *'), /^[^0].*"\*" is not a wildcard/s)
    t.match(await gyre('tasks resume hooks --json'), /^0 \{"rules":\[\{"group":"acme"/)
    await until(() => startsAfter(pausedAt).filter((key) => key.startsWith('zenith')).length === 20)
    t.ok(startsAfter(pausedAt).length - 20 <= 3 + (0.55 * (Date.now() - pausedAt)) / 1_000)

    hosts[2].child.kill('SIGSTOP')
    t.match(
      await gyre('tasks pause hooks --name other --allow-unknown-name'),
      /^1 .*is stored, but member "host-2"/s,
    )
    await stopAll()
    const restartedAt = Date.now()
    await add({ GYRE_PAUSE: 'hooks' })
    await submit('later', 5)
    t.match(
      await gyre('tasks limit hooks --group acme --running default --rate default'),
      /GYRE_PAUSE/,
    )
    await sleep(500)
    t.same(startsAfter(restartedAt), [])
    await gyre('tasks resume hooks --name other')
    t.equal(await gyre('tasks resume hooks'), '0 hooks: no rules')
    await until(() => startsAfter(restartedAt).length > 0)
  },
)
