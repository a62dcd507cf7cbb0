import { setTimeout as sleep } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { withoutNamespaces } from '../../support/namespace.js'
import { rounds } from '../../support/rounds.js'
import { isSoak } from '../../support/soak.js'
import { until } from '../../support/until.js'
import type { MemberProcess } from '../../support/member-process.js'
import { untilAgreed, untilSettled } from './views.js'
import { PrivateInternet, type Setting } from './private-internet.js'

// One suite for every transport. The long form, `npm run test:soak -- transports`, has 20 kills and
// partitions of five minutes. Arguments select the settings.

const KEYS = Array.from({ length: rounds(24, 12) }, (_, i) => `key ${i}`)
/** Even the short partition outlasts the swarm's connections, which time out after about 17 s. */
const partitionMsOf = (setting: Setting): number =>
  rounds(300_000, setting === 'direct' ? 0 : 25_000)
const TITLES: Record<Setting, string> = {
  direct: 'over UDP and TCP',
  nat: 'over the swarm, with each member behind its own NAT',
  swarm: 'over the swarm, without NAT',
}

/** Appends unique entries to entities, and records the position that each call has returned. */
class Writer {
  private readonly written = new Map(KEYS.map((key) => [key, [] as string[]]))
  count = 0

  async writeAll(callers: readonly MemberProcess[]): Promise<void> {
    const writes = [...this.written].map(async ([key, entries], i) => {
      const entry = `${++this.count}`
      const position = await callers[i % callers.length].run('call', key, 'append', entry)
      if (position !== entries.push(entry)) {
        throw new Error(`write ${entries.length} to "${key}" was stored at position ${position}`)
      }
    })
    await Promise.all(writes)
  }

  /** Writes from the start of `fault` until it has finished. */
  async writeDuring(callers: readonly MemberProcess[], fault: () => Promise<void>): Promise<void> {
    const finished = fault().then(() => true)
    do await this.writeAll(callers)
    while (!(await Promise.race([finished, sleep(500, false)])))
  }

  async verify(t: Test, reader: MemberProcess): Promise<void> {
    const stored = await Promise.all(KEYS.map((key) => reader.run('call', key, 'read')))
    t.strictSame(stored, [...this.written.values()], `each of ${this.count} writes is stored once`)
  }
}

async function runSuite(t: Test, setting: Setting): Promise<void> {
  const network = new PrivateInternet(t, setting)
  // The optimising compiler costs more CPU time than it saves in the short form.
  if (!isSoak) network.nodeFlags.push('--no-opt')
  const members = await network.startCluster()
  const writer = new Writer()
  const onAll = (name: string, ...args: unknown[]): Promise<any[]> =>
    Promise.all(members.map((member) => member.run(name, ...args)))
  const untilAll = (holds: (seen: any) => boolean): Promise<void> =>
    until(async () => (await onAll('seen')).every(holds))
  const test = (title: string, body: (t: Test) => Promise<void>): Promise<unknown> =>
    t.test(title, { timeout: 900_000 }, body)

  await test('members that start together form one cluster', async (t) => {
    t.pass(`the members agreed after ${await untilAgreed(members)} ms`)
    await untilSettled(members)
  })

  await test('every member forwards a key to the same owner', async (t) => {
    await until(async () => new Set((await onAll('owners', KEYS)).map(String)).size === 1)
    t.equal(new Set(await members[0].run('owners', KEYS)).size, members.length)
  })

  await test('small and large broadcasts reach the other members once and in order', async (t) => {
    const sizes = [1, 900, 1_300, 30_000]
    for (const bytes of sizes) await members[0].run('broadcast', bytes)
    for (const member of members.slice(1)) {
      await until(async () => (await member.run('seen')).broadcasts.length >= sizes.length)
      t.strictSame((await member.run('seen')).broadcasts, sizes)
    }
  })

  await test('every member can call every entity', async (t) => {
    for (const member of members) await writer.writeAll([member])
    await writer.verify(t, members[0])
  })

  await test("one entity's tasks run on all members, and every member watches them", async (t) => {
    await onAll('watch', 'batch')
    await members[0].run('call', 'batch', 'startTasks')
    await untilAll(({ tasks }) => tasks.length > 0)
    await onAll('open', 'finish')
    await untilAll(({ watched }) => watched.batch.length >= 9)
    const expected = members.flatMap(({ id }) => ['output', 'progress', id]).sort()
    for (const { watched } of await onAll('seen')) t.strictSame(watched.batch.sort(), expected)
  })

  await test('a slow reader holds back its sender, but no other request', async (t) => {
    const [sender, reader] = members
    const rows = Array.from({ length: rounds(48, 24) }, (_, i) => i)
    const sending = sender.run('sendRows', reader.id, rows.length, 256 * 1_024)
    t.equal(await sender.run('echo', reader.id, 2_000_000), 2_000_000)
    t.ok((await sender.run('seen')).sent < rows.length, 'the sender waits')
    await reader.run('open', 'read')
    await sending
    await until(async () => (await reader.run('seen')).read.length >= rows.length)
    t.strictSame((await reader.run('seen')).read, rows)
  })

  await test('kills and restarts fail no call, and lose and repeat no write', async (t) => {
    for (let kill = 0; kill < rounds(20, 1); kill++) {
      const victim = kill % members.length
      const survivors = members.filter((_, host) => host !== victim)
      await writer.writeDuring(survivors, async () => {
        // The kill comes while the first writes are in flight.
        await members[victim].run('view')
        await members[victim].kill()
        // Every second process restarts before its death has been detected.
        if (kill % 2 === 0) t.comment(`detected after ${await untilAgreed(survivors)} ms`)
        members[victim] = network.startMember(victim)
        t.comment(`rejoined after ${await untilAgreed(members)} ms`)
        await untilSettled(members)
      })
    }
    await writer.verify(t, members[0])
  })

  for (const from of (['everything', 'members'] as const).slice(0, rounds(2, 1))) {
    await test(`a member rejoins after a long partition from ${from}`, async (t) => {
      const [isolated, ...majority] = members
      const heal = network.partition(0, from)
      await Promise.all([
        sleep(partitionMsOf(setting)),
        untilAgreed([isolated]),
        untilAgreed(majority),
      ])
      await writer.writeAll(majority)
      heal()
      const mergeMs = await untilAgreed(members)
      t.comment(`merged after ${mergeMs} ms`)
      if (isSoak) t.ok(mergeMs <= 10_000, 'the members merge within 10 s')
      await untilSettled(members)
      await writer.verify(t, isolated)
    })
  }

  await test('a member that leaves transfers its state, and its process exits', async (t) => {
    const [leaver, ...others] = members
    await others[0].run('putNotes', KEYS)
    await writer.writeDuring(others, () => leaver.run('leave'))
    t.strictSame(await leaver.exited, [0, null])
    await untilSettled(others)
    t.ok(await others[1].run('hasNotes', KEYS))
    await writer.verify(t, others[0])
  })
}

const selected = process.argv.slice(2)
const settings = selected.length > 0 ? selected : Object.keys(TITLES).slice(0, rounds(3, 2))
t.jobs = settings.length
t.setTimeout(1_800_000)
for (const setting of settings as Setting[]) {
  const options = { skip: withoutNamespaces(), timeout: 1_800_000 }
  t.test(TITLES[setting], options, (t) => runSuite(t, setting))
}
