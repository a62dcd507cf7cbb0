import { AsyncLocalStorage } from 'node:async_hooks'
import { setImmediate as nextTurn } from 'node:timers/promises'
import t from 'tap'
import { Pacer, type Runtime, systemRuntime } from '../../lib/runtime/index.js'

/** An event loop whose clock advances only when a step spends time. */
class Loop {
  readonly pacer: Pacer = new Pacer(this)
  readonly captureContext: Runtime['captureContext'] = systemRuntime.captureContext
  private time = 0
  private callbacks: (() => void)[] = []

  now(): number {
    return this.time
  }

  spend(ms: number): void {
    this.time += ms
  }

  soon(callback: () => void): void {
    this.callbacks.push(callback)
  }

  after(_ms: number, callback: () => void): () => void {
    this.soon(callback)
    return () => {}
  }

  /** Runs turns until the loop is empty, and returns their durations. The first is the current turn. */
  async finish(): Promise<number[]> {
    await nextTurn()
    const durations = [this.time]
    while (this.callbacks.length > 0) {
      const startedAt = this.time
      for (const callback of this.callbacks.splice(0)) {
        callback()
        await nextTurn()
      }
      durations.push(this.time - startedAt)
    }
    return durations
  }
}

t.test('a few steps run immediately, and again after the queue has emptied', async (t) => {
  const loop = new Loop()
  for (let round = 0; round < 2; round++) {
    let count = 0
    for (let i = 0; i < 100; i++) loop.pacer.run('normal', () => void count++)
    t.equal(count, 32)
    await loop.finish()
    t.equal(count, 100)
  }
})

t.test('a turn ends after its slice, even if cheap steps precede the slow ones', async (t) => {
  const loop = new Loop()
  for (let i = 0; i < 2_050; i++) loop.pacer.run('normal', () => loop.spend(i < 2_000 ? 0 : 10))
  t.equal(Math.max(...(await loop.finish())), 40)
  t.equal(loop.now(), 500)
})

t.test('a turn also ends if the promises of a batch have used its slice', async (t) => {
  const loop = new Loop()
  const step = (): Promise<void> => Promise.resolve().then(() => loop.spend(10))
  for (let i = 0; i < 100; i++) void loop.pacer.call('normal', step)
  const [first, ...later] = await loop.finish()
  t.same([first, Math.max(...later), loop.now()], [320, 320, 1_000])
})

t.test('urgent steps overtake the others', async (t) => {
  const loop = new Loop()
  const order: string[] = []
  loop.pacer.run('normal', () => loop.spend(40))
  for (const urgency of ['normal', 'urgent'] as const) {
    for (const i of [1, 2]) loop.pacer.run(urgency, () => void order.push(`${urgency} ${i}`))
  }
  await loop.finish()
  t.same(order, ['urgent 1', 'urgent 2', 'normal 1', 'normal 2'])
})

t.test('a call waits until it is ready, and keeps its context and its outcome', async (t) => {
  const loop = new Loop()
  const storage = new AsyncLocalStorage<string>()
  let polls = 0
  loop.pacer.run('normal', () => loop.spend(40))
  const read = (): string => `${storage.getStore()} after ${polls} polls`
  const result = storage.run('caller', () => loop.pacer.call('normal', read, () => ++polls === 3))
  const failed = t.rejects(
    loop.pacer.call('normal', () => JSON.parse('{')),
    SyntaxError,
  )
  await loop.finish()
  t.equal(await result, 'caller after 3 polls')
  await failed
})

t.test('a closed pacer delays nothing', async (t) => {
  const { pacer } = new Loop()
  let count = 0
  for (let i = 0; i < 100; i++) pacer.run('normal', () => void count++)
  pacer.close()
  pacer.run('normal', () => void count++)
  t.equal(count, 101)
})
