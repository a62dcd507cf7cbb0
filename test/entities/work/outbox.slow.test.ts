import t from 'tap'
import { Entity } from '../../../lib/entities/index.js'
import { sleep, withMembers } from '../members.js'

let onTake: (value: any) => unknown = () => {}
class Feed extends Entity<any> {
  state: unknown[] = []
  publish(values: unknown[], method = 'take') {
    for (const value of values) (this.send(this.env.feeds, 'sink') as any)[method](value)
  }
  async take(value: unknown) {
    await onTake(value)
    this.state.push(value)
  }
  flood(count: number) {
    for (let i = 0; i < (onTake(count) as number); i++)
      this.send<Feed>(this.env.feeds, 'other').read()
  }
  relay(length: number) {
    this.send<Feed>(this.env.feeds, 'other').take('x'.repeat(onTake(length) as number))
  }
  drain() {
    this.state = []
  }
  read() {
    return this.state
  }
}
t.beforeEach(() => void (onTake = () => {}))
const numbers = (length: number) => Array.from({ length }, (_, i) => i)

t.test('the messages for one receiver travel and are removed together', async (t) => {
  await withMembers(2, async (members, world) => {
    const [feeds] = await members.open('feeds', Feed)
    let writes = 0
    members.intercept.commit = (real, key, _, row) => (key === 'source' && row && writes++, real())
    await feeds.get('source').publish(numbers(1_000))
    await world.sleep(1_000)
    t.same(await feeds.get('sink').read(), numbers(1_000))
    t.ok(writes <= 5)
  })
})

t.test('a batch keeps its order if one of its messages must be retried', async (t) => {
  await withMembers(1, async (members, world) => {
    const [feeds] = await members.open('feeds', Feed)
    await feeds.get('sink').take('x'.repeat(1_048_540))
    await feeds.get('source').publish([1, 'too large'.repeat(9), 2])
    await world.sleep(5_000)
    t.same(
      (
        await feeds
          .get('sink')
          .read()
          .catch(() => [])
      ).slice(1),
      [1],
    )
    await feeds.get('sink').drain()
    await world.sleep(10_000)
    t.same(await feeds.get('sink').read(), ['too large'.repeat(9), 2])
  })
})

t.test('a batch of slow messages lets calls to their receiver through', async (t) => {
  await withMembers(1, async (members, world) => {
    const [feeds] = await members.open('feeds', Feed)
    onTake = () => sleep(100)
    await feeds.get('source').publish(numbers(100))
    await world.sleep(50)
    t.ok((await feeds.get('sink').read()).length < 10)
    await world.sleep(12_000)
    t.same(await feeds.get('sink').read(), numbers(100))
  })
})

t.test('a message whose own messages exceed a limit is retried', async (t) => {
  await withMembers(1, async (members, world) => {
    const [feeds] = await members.open('feeds', Feed)
    for (const [method, amount] of [
      ['flood', 1_025],
      ['relay', 1_100_000],
    ] as const) {
      onTake = (given) => given
      await feeds.get('source').publish([amount], method)
      await world.sleep(100)
      t.match((await members.row('feeds', 'source'))?.data, /"outbox"/)
      onTake = () => 1
      await world.sleep(1_000)
      t.notMatch((await members.row('feeds', 'source'))?.data, /"outbox"/)
    }
    t.same(members.faults, [])
  })
})

t.test('the fault of a dropped message contains its sender and its arguments', async (t) => {
  await withMembers(1, async (members, world) => {
    const [feeds] = await members.open('feeds', Feed)
    onTake = () => Promise.reject(new Error('refused'))
    await feeds.get('source').publish([{ amount: 10 }])
    await world.sleep(100)
    t.strictSame(members.faults[0].dropped, {
      id: (await feeds.inspect(members.faults[0].dropped!.key)).dropped?.messages[0].id,
      from: 'feeds("source")',
      type: 'feeds',
      key: 'sink',
      method: 'take',
      args: [{ amount: 10 }],
    })
  })
})

t.test('a delivery that keeps meeting conflicts restarts once per second', async (t) => {
  await withMembers(1, async (members) => {
    let runs = 0
    class Echo extends Entity<any> {
      state = 'waiting'
      post(): void {
        this.send<Echo>(this.env.echoes, this.key).receive()
      }
      receive(): void {
        runs++
        this.state = 'received'
      }
      read(): string {
        return this.state
      }
    }
    const echo = (await members.open('echoes', Echo))[0].get('a')
    members.intercept.commit = async (real, _key, _etag, row) => {
      return !row?.data.includes('"received"') && real()
    }
    await echo.post()
    // Each read confirms the record, which calls for a new worker.
    for (const endsAt = Date.now() + 5_000; Date.now() < endsAt; await sleep(10)) await echo.read()
    t.ok(runs >= 4 && runs <= 7, `the message has run ${runs} times`)
    members.intercept = {}
    await sleep(1_100)
    t.equal(await echo.read(), 'received')
  })
})
