import { fork } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import '../../support/children.js'
import { freePort } from '../../support/free-port.js'
import { MemberProcess } from '../../support/member-process.js'

t.setTimeout(180_000)
const title = 'a deploy that restarts the only seed and raises the generation loses no write'
t.test(title, { timeout: 180_000 }, async (t) => {
  const addresses: string[] = []
  while (addresses.length < 3) addresses.push(`127.0.0.1:${await freePort()}`)
  const [acknowledged, problems]: string[][] = [[], []]
  const members: MemberProcess[] = []
  const start = (index: number, generation: number): void => {
    const args = [addresses[index], addresses[0], `${generation}`]
    const child = fork('test/cluster/rings/carried-state-member.js', args, { execArgv: [] })
    t.teardown(() => child.kill('SIGKILL'))
    members[index] = new MemberProcess(addresses[index], child, (report) => {
      if (report.problem) problems.push(report.problem)
      else acknowledged.push(report.acknowledged)
    })
  }
  const settle = async (): Promise<{ generation: number; ids: string[] }[]> => {
    for (; ; await sleep(100)) {
      const views = await Promise.all(members.map((member) => member.run('view')))
      if (views.every((view) => view.isSettled && view.members === members.length)) return views
    }
  }
  for (const index of addresses.keys()) {
    start(index, 0)
    await settle()
  }

  for (const [index, member] of [...members].entries()) {
    await member.run('stopSending')
    await member.run('leave')
    await member.kill()
    start(index, 1)
    await settle()
  }
  await Promise.all(members.map((member) => member.run('stopSending')))
  const views = await settle()

  t.same(problems, [])
  t.match(views, [{ generation: 1 }, { generation: 1 }, { generation: 1 }])
  t.ok(acknowledged.length > 20, `${acknowledged.length} writes`)
  t.same(views.flatMap(({ ids }) => ids).toSorted(), acknowledged.toSorted())
})
