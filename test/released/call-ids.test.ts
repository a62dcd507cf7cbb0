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

t.test(`calls with an id run once between this build and ${release}`, async (t) => {
  const members = await startMeters(t, settingsOf(t.testdir(), 'data.db'), [OLD, NEW])
  for (const owner of members) {
    let key = 0
    while (!(await owner.run('owns', `${key}`))) key++
    for (const [at, first] of members.entries()) {
      const results = []
      for (const caller of [first, ...members])
        results.push(await caller.run('call', `${key}`, `id-${at}`, 'record'))
      t.same(results, [at + 1, at + 1, at + 1])
    }
  }
  await kill(...members)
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
