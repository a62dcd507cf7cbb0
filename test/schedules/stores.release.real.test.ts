import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { stopExample } from '../support/example-process.js'
import { noPostgres, startPostgres } from '../support/postgres.js'
import { noRedis, startRedis } from '../support/redis.js'
import { until } from '../support/until.js'

async function serve(t, start, field) {
  const server = await start()
  t.teardown(() => server.stop())
  return server[field]
}

const STORES = {
  memory: { open: () => '' },
  sqlite: { open: (_t, dir) => join(dir, 'data.db') },
  postgres: { skip: noPostgres, open: (t) => serve(t, startPostgres, 'url') },
  redis: { skip: noRedis, open: (t) => serve(t, startRedis, 'path') },
}

t.jobs = 2
for (const [kind, { skip, open }] of Object.entries<any>(STORES)) {
  t.test(`a schedule in ${kind} loses no time when its processes stop`, { skip }, async (t) => {
    const dir = t.testdir({ ledger: '' })
    const [ledger, address] = [join(dir, 'ledger'), await open(t, dir)]
    const members = new Set<any>()
    const killed = new Set()
    t.teardown(() => members.forEach(({ child }) => child.kill('SIGKILL')))
    const start = async () => {
      const seed = [...members].at(-1)?.endpoint ?? ''
      const args = ['test/schedules/member.js', ledger, seed, kind, address]
      const member: any = {
        child: spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] }),
      }
      members.add(member)
      member.endpoint = String(await once(member.child.stdout, 'data')).trim()
    }
    const stop = (member, signal) => {
      members.delete(member)
      if (signal === 'SIGKILL') killed.add(member.child.pid)
      return stopExample(member, signal)
    }
    const entries = () =>
      [...readFileSync(ledger, 'utf8').matchAll(/^(\w+) (\d+) (\d+)$/gm)].map(
        ([, event, dueAt, pid]) => {
          return { event, dueAt: Number(dueAt), pid: Number(pid) }
        },
      )
    const catchUp = (now = Date.now()) =>
      until(() => entries().some(({ event, dueAt }) => event === 'end' && dueAt > now), 120_000)

    for (let count = 0; count < 3; count++) await start()
    await catchUp()
    await stop([...members][0], 'SIGTERM')
    await start()
    await catchUp()
    await until(() => entries().at(-1).event === 'begin')
    const { pid } = entries().at(-1)
    await stop(
      [...members].find(({ child }) => child.pid === pid),
      'SIGKILL',
    )
    await catchUp()
    if (kind !== 'memory') {
      await Promise.all([...members].map((member) => stop(member, 'SIGKILL')))
      const stoppedAt = Date.now()
      await until(() => Date.now() > stoppedAt + 2_000)
      await start()
      await catchUp()
    }

    const ends = entries().filter(({ event }) => event === 'end')
    const steps = ends.slice(1).map(({ dueAt }, at) => [dueAt - ends[at].dueAt, ends[at].pid])
    // A process can be killed after its job has finished, but before the outcome is stored.
    const repeated = steps.filter(([ms, pid]) => ms === 0 && killed.delete(pid))
    t.same(
      steps.filter((step) => step[0] !== 1_000 && !repeated.includes(step)),
      [],
    )
    await Promise.all([...members].map((member) => stop(member, 'SIGKILL')))
  })
}
