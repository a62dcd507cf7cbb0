import { join } from 'node:path'
import t from 'tap'
import { kill, record, startMeters } from '../entities/logs/meter-processes.js'
import { numbers } from '../entities/logs/notebooks.js'
import { built, nameOf, PREVIOUS_RELEASE } from './releases.js'

const [OLD, NEW] = [built(PREVIOUS_RELEASE), process.cwd()]
const release = nameOf(PREVIOUS_RELEASE)
const settingsOf = (folder: string, name: string) => {
  return { server: { system: 'sqlite', address: join(folder, name) } }
}

t.jobs = 2

t.test(`an owner of ${release} refuses a call with an id`, async (t) => {
  // Unlike timeoutMs, this limit awaits the response to an attempt in flight, and so knows its effect.
  const settings = { ...settingsOf(t.testdir(), 'data.db'), maxWaitMs: 5_000 }
  const [old, next] = await startMeters(t, settings, [OLD, NEW])
  let key = 0
  while (!(await old.run('owns', `${key}`))) key++
  const call = () => next.run('call', `${key}`, 'a', 'record')
  await t.rejects(call(), { code: 'BUSY', message: /has not taken effect.*needs a newer gyre/ })
  t.equal(await next.run('call', `${key}`, '', 'total'), 0)
  const waiting = call()
  await old.run('leave')
  t.same([await waiting, await call()], [1, 1], 'the next owner runs the waiting call once')
  await kill(old, next)
})

t.test(`ids survive a rollback to ${release}, and its backups`, async (t) => {
  const folder = t.testdir()
  const [ofNew, ofOld] = [join(folder, 'new.jsonl'), join(folder, 'old.jsonl')]
  const start = async (build: string, name: string) =>
    (await startMeters(t, settingsOf(folder, name), [build]))[0]

  let member = await start(NEW, 'data.db')
  const results = [await record(member, 'acme', 0, 100), await record(member, 'gone', 0, 20)]
  await member.run('call', 'gone', 'close', 'close')
  await member.run('export', ofNew)
  await kill(member)

  member = await start(OLD, 'data.db')
  t.equal(await member.run('call', 'acme', '', 'record'), 101)
  t.equal(await member.run('call', 'gone', '', 'total'), 0)
  t.equal(await member.run('call', 'gone', '', 'record'), 1)
  await member.run('export', ofOld)
  await kill(member)

  member = await start(OLD, 'by-old.db')
  await member.run('import', ofNew)
  await kill(member)

  for (const [name, totals] of [
    ['data.db', [101, 1]],
    ['from-old.db', [101, 1]],
    ['by-old.db', [100, 0]],
  ] as const) {
    member = await start(NEW, name)
    if (name === 'from-old.db') await member.run('import', ofOld)
    t.same(
      [await record(member, 'acme', 0, 100), await record(member, 'gone', 0, 20)],
      results,
      name,
    )
    const stored = ['acme', 'gone'].map((key) => member.run('call', key, '', 'total'))
    t.same(await Promise.all(stored), totals)
    t.same(await record(member, 'acme', 100, 110), numbers(totals[0] + 1, totals[0] + 11))
    await kill(member)
  }
})
