import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { MemberProcess } from '../../support/member-process.js'
import { NetworkNamespace, withoutNamespaces } from '../../support/namespace.js'

// The last member has a host of its own, which loses its network. Every member keeps sending writes.

const OUTAGES = [
  ['packets are dropped', 6_000],
  ['packets are dropped', 20_000],
  ['the link is down', 6_000],
] as const
const options = { skip: withoutNamespaces(), timeout: 240_000 }
t.setTimeout(options.timeout)
t.jobs = 2

for (const count of [2, 3]) {
  t.test(`outages of 6 and 20 s lose no write among ${count} members`, options, async (t) => {
    const hosts = [new NetworkNamespace(t), new NetworkNamespace(t)]
    hosts[0].connect(hosts[1])
    const folder = t.testdir()
    const [writes, losses] = [[], []]
    const members = Array.from({ length: count }, (_, index) => {
      const [host, ip] = [hosts[Number(index === count - 1)], `10.77.0.${index + 1}`]
      host.run('ip', 'addr', 'add', `${ip}/24`, 'dev', 'wire')
      const args = ['test/cluster/rings/outage-member.js', `${ip}:7946`, '10.77.0.1:7946', folder]
      const child = host.spawn([process.execPath, ...args], ['ignore', 'ignore', 'inherit', 'ipc'])
      return new MemberProcess(ip, child, (one) => (one.loss ? losses : writes).push(one))
    })
    const onAll = (command: string) => Promise.all(members.map((one) => one.run(command, count)))
    const settle = async (): Promise<void> => {
      while (!(await onAll('isSettled')).every(Boolean)) await sleep(200)
    }
    const setOffline = {
      'packets are dropped'(isOffline: boolean) {
        for (const host of hosts) host.rules(isOffline ? 'iifname wire drop' : '')
      },
      'the link is down': (isOffline: boolean) =>
        hosts[1].run('ip', 'link', 'set', 'wire', isOffline ? 'down' : 'up'),
    }

    await settle()
    for (const [how, ms] of OUTAGES) {
      await onAll('start')
      const before = writes.length
      while (writes.length < before + 40 * count) await sleep(100)
      setOffline[how](true)
      await sleep(ms)
      setOffline[how](false)
      await settle()
      await onAll('stop')
      await settle()
      const kept = new Set((await onAll('ids')).flat())
      for (const [kind, all] of Map.groupBy(writes, (write) => write.kind)) {
        const lost = all.filter(({ id }) => !kept.has(id))
        t.equal(lost.length, 0, `${kind} keeps ${all.length} writes if ${how} for ${ms} ms`)
      }
    }
    t.same(losses, [])
  })
}
