import t from 'tap'
import { Entity } from '../../../lib/entities/index.js'
import { type Members, never, sleep, withMembers } from '../members.js'

// A second fault hits the sender while its outbox is at work. Each message must still arrive once.

let onTake: () => unknown = () => {}
class Feed extends Entity<any> {
  state: unknown[] = []
  publish(value: unknown) {
    this.send<Feed>(this.env.feeds, 'sink').take(value)
  }
  async take(value: unknown) {
    await onTake()
    this.state.push(value)
  }
  touch() {
    this.state.push('touched')
  }
  read() {
    return this.state
  }
}
t.beforeEach(() => void (onTake = () => {}))

/** Stores a sender whose message a former owner has committed. */
function inherit(members: Members, argument = '1', delay = {}): Promise<void> {
  const message = { type: 'feeds', key: 'sink', method: 'take', args: [argument] }
  const outbox = [{ ...message, caller: 'former', seq: 1, ...delay }]
  const record = { format: 1, version: 1, receipts: [], outbox, state: [] }
  return members.put('feeds', 'source', JSON.stringify(record), 0)
}

/** Fails the sender's first write that matches. Returns a function that reports whether one has. */
function failOnce(members: Members, matches: (data: string) => boolean): () => boolean {
  let hasFailed = false
  members.intercept.commit = (real, key, _, row) => {
    if (hasFailed || key !== 'source' || row === undefined || !matches(row?.data ?? ''))
      return real()
    hasFailed = true
    return Promise.reject(new Error('reset'))
  }
  return () => hasFailed
}

t.test('a message is not delivered before its attempt has been counted', async (t) => {
  await withMembers(1, async (members, world) => {
    const [feeds] = await members.open('feeds', Feed)
    const hasFailed = failOnce(members, (data) => data.includes('"attempts":1'))
    await inherit(members)
    await world.until(hasFailed, 5_000)
    t.same(await feeds.get('sink').read(), [])
    await world.sleep(5_000)
    t.same(await feeds.get('sink').read(), [1])
  })
})

t.test('a member that is leaving does not count an attempt of an inherited message', async (t) => {
  await withMembers(1, async (members, world) => {
    const [feeds] = await members.open('feeds', Feed)
    const rows: string[] = []
    members.intercept.load = (real) => sleep(100).then(real)
    members.intercept.commit = (real, _key, _etag, row) => (rows.push(row?.data ?? ''), real())
    await inherit(members)
    onTake = () => sleep(500)
    const calls = [feeds.get('source').touch(), feeds.get('source').take(2)]
    await world.sleep(50)
    await Promise.all([...calls, members.clusters[0].leave()])
    t.match(rows.join(), /"outbox"/, 'the member has loaded the message')
    t.notMatch(rows.join(), /"attempts"/)
  })
})

t.test('handoffs during a counted delivery are not counted as crashes', async (t) => {
  await withMembers(4, async (members, world) => {
    const all = await members.open('feeds', Feed)
    // No member hosts the receiver, so each delivery waits.
    for (const index of all.keys()) members.openOn(index, 'absent', Feed, { host: false })
    await inherit(members, '1', { type: 'absent' })
    const stored = async () => (await members.row('feeds', 'source'))?.data
    for (let handoffs = 0; handoffs < 3; handoffs++) {
      const owner = all.findIndex(({ ring }) => !ring.closed && ring.owns('source'))
      await all[owner].get('source').touch()
      await world.sleep(500)
      t.match(await stored(), /"attempts":1/, 'the attempt is counted in advance')
      await members.clusters[owner].leave()
    }
    t.notMatch(members.faults.map(({ message }) => message).join(), /crashes/)
  })
})

t.test('a message whose removal fails takes effect once', async (t) => {
  await withMembers(1, async (members, world) => {
    const [feeds] = await members.open('feeds', Feed)
    const hasFailed = failOnce(members, (data) => !data.includes('"outbox"'))
    await feeds.get('source').publish(1)
    await world.sleep(5_000)
    t.ok(hasFailed())
    t.same(await feeds.get('sink').read(), [1])
    t.notMatch((await members.row('feeds', 'source'))?.data, /"outbox"/)
  })
})

t.test('a counted delivery times out after a commit of its sender has failed', async (t) => {
  await withMembers(1, async (members, world) => {
    const [feeds] = await members.open('feeds', Feed, { timeoutMs: 2_000 })
    let attempts = 0
    onTake = () => attempts++ === 0 && never()
    await inherit(members)
    await world.until(() => attempts === 1, 5_000)
    t.match(
      members.clusters[0].status().adapters,
      [{ gauges: { outboxMessages: 1, oldestMessageSeconds: 0 } }],
      'a stored message without a time is counted, but has no age',
    )
    const hasFailed = failOnce(members, (data) => data.includes('touched'))
    await feeds.get('source').touch()
    await world.sleep(20_000)
    t.ok(hasFailed())
    t.same(await feeds.get('sink').read(), [1])
  })
})

t.test('a member that has lost the sender during a commit leaves its messages alone', async (t) => {
  await withMembers(3, async (members, world) => {
    const feeds = await members.open('feeds', Feed, { timeoutMs: 60_000 })
    const owner = feeds.findIndex(({ ring }) => ring.owns('source'))
    members.intercept.commit = async (real) => {
      members.intercept = {}
      const isCommitted = await real()
      await sleep(12_000)
      return isCommitted
    }
    const published = feeds[owner].get('source').publish(1)
    await world.sleep(100)
    world.node(owner).run(() => void members.clusters[owner].leave())
    await published
    await world.sleep(15_000)
    t.same(await feeds[(owner + 1) % 3].get('sink').read(), [1])
  })
})

t.test('the fault of a dropped message contains arguments that cannot be decoded', async (t) => {
  await withMembers(1, async (members, world) => {
    let decodings = 0
    const parse = (text: string): unknown => {
      if (text === '"once"' && ++decodings > 1) throw new Error('cannot be decoded again')
      return JSON.parse(text)
    }
    await members.open('feeds', Feed, { codec: { stringify: JSON.stringify, parse } })
    onTake = () => Promise.reject(new Error('refused'))
    await inherit(members, '~"once"')
    await world.sleep(3_000)
    t.same(members.faults[0].dropped?.args, ['~"once"'])
  })
})

for (const [attempts, delayMs] of [
  [1, 10_000],
  [2, 120_000],
]) {
  t.test(`a former owner's clock does not extend the delay of ${delayMs} ms`, async (t) => {
    await withMembers(1, async (members, world) => {
      const [feeds] = await members.open('feeds', Feed)
      await inherit(members, '1', { attempts, retryAt: Date.now() + 600_000 + delayMs })
      await world.sleep(delayMs)
      t.same(await feeds.get('sink').read(), [])
      await world.sleep(delayMs / 4 + 3_000)
      t.same(await feeds.get('sink').read(), [1])
    })
  })
}
