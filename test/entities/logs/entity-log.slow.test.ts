import t from 'tap'
import { EntityLog, entities, memoryStore } from '../../../lib/entities/index.js'
import { Notebook, large, numbers, run, withNotes } from './notebooks.js'

t.test('a log behaves like an array under random appends, trims and reads', async (t) => {
  await withNotes(1, async ({ notes, store, world }) => {
    const below = (bound: number): number => Math.floor(Math.random() * bound)
    let [model, start] = [[] as string[], 0]
    const mismatches: unknown[] = []
    const step = async (notebook: Notebook): Promise<void> => {
      const { lines } = notebook
      for (let count = below(6); count > 0; count--) {
        const value = `${model.length}`.padEnd([1, 500, 3_000, 20_000][below(4)])
        if (lines.append(value) !== model.push(value) - 1) mismatches.push('position')
      }
      if (below(12) === 0) {
        const keep = below(40)
        lines.trim({ keep })
        start = Math.max(start, model.length - keep)
      }
      const near = (): number => Math.max(0, start - 3 + below(model.length - start + 6))
      const [from, before] = [0, 1].map(() => (below(2) === 0 ? near() : undefined))
      const limit = 1 + below(30)
      const range = model
        .map((value, position) => ({ position, value }))
        .slice(Math.max(start, from ?? 0), before)
      const expected = from === undefined ? range.slice(-limit) : range.slice(0, limit)
      const actual = [lines.length, await lines.read({ from, before, limit })]
      if (JSON.stringify(actual) !== JSON.stringify([model.length - start, expected])) {
        mismatches.push({ from, before, limit, start, end: model.length })
      }
      if (below(60) > 0) return
      notebook.remove()
      ;[model, start] = [[], 0]
    }
    // Concurrent calls run while the pages of earlier calls are being written and deleted.
    store.beforePage = () => world.sleep(below(3))
    for (let round = 0; round < 60; round++) {
      await Promise.all(numbers(0, 1 + below(8)).map(() => run(notes, 'a', step)))
    }
    t.same(mismatches, [])
    await notes.get('a').remove()
    await world.sleep(100)
    t.same(store.pageNumbers, [])
    t.match(store.record('a'), { format: 1, logs: undefined })
  })
})

t.test('appends and trims are rolled back with their call', async (t) => {
  await withNotes(1, async ({ notes, store }) => {
    await notes.get('a').fill(0, 10)
    const failing = run(notes, 'a', (notebook) => {
      notebook.fill(10, 20)
      notebook.trim(15)
      throw new Error('out of ink')
    })
    await t.rejects(failing, /out of ink/)
    t.same(await notes.get('a').labels(), numbers(0, 10))
    await run(
      notes,
      'b',
      (notebook) => [notebook.trim(5), notebook.fill(0, 9), notebook.remove()].length,
    )
    t.same(await notes.get('b').labels(), [], 'destroy also discards the appends of its own call')
    await run(notes, 'c', (notebook) => notebook.trim(5))
    t.equal(store.record('c'), null, 'an unused log is not stored')
  })
})

t.test('an entry is a copy, uses the codec, and belongs to the log with its name', async (t) => {
  const codec = {
    stringify: String,
    parse: (text: string) => (/^\d+$/.test(text) ? BigInt(text) : text),
  }
  await withNotes(1, async ({ notes }) => {
    await run(notes, 'a', (notebook) => {
      const value = { words: ['one'] }
      new EntityLog(notebook, '__proto__').append(value)
      value.words.push('two')
      new EntityLog(notebook, 'state').append('other')
    })
    const read = (name: string) => run(notes, 'a', (one) => new EntityLog(one, name).read())
    t.same(await read('__proto__'), [{ position: 0, value: { words: ['one'] } }])
    t.same(await read('state'), [{ position: 0, value: 'other' }])
    t.same(await read('constructor'), [])
  })
  await withNotes(1, async ({ world, store }) => {
    class Tally extends Notebook {
      override state = 0n as never
      async add(value: bigint): Promise<unknown> {
        this.lines.append(value)
        return (await this.lines.read())[0].value
      }
    }
    const node = world.node(0)
    const tallies = node.run(() => entities(node.cluster!, 'tallies', Tally, { store, codec }))
    await tallies.get('a').add(2n ** 70n)
    t.equal(await tallies.get('a').add(1n), 2n ** 70n)
  })
})

t.test('the cost of an append, or of reading either end, does not grow with the log', async (t) => {
  await withNotes(1, async ({ notes, store, world }) => {
    const costs = async (): Promise<number[]> => {
      await world.sleep(10)
      const loads = []
      for (const options of [{ limit: 6 }, { from: 0, limit: 6 }, { from: 31, limit: 1 }]) {
        store.pageLoads = 0
        await notes.get('a').labels(options)
        loads.push(store.pageLoads)
      }
      return [...loads, Math.round(JSON.stringify(store.log('a')).length / 100)]
    }
    await notes.get('a').fill(0, 60)
    t.same(await costs(), [2, 2, 1, 1])
    for (const from of [60, 360, 660]) await notes.get('a').fill(from, from + 300)
    t.same(await costs(), [2, 2, 1, 1])
  })
})

t.test('a search takes few loads even if the sizes of the entries differ', async (t) => {
  await withNotes(1, async ({ notes, store, world }) => {
    await run(notes, 'a', ({ lines }) => numbers(0, 6_000).forEach((label) => lines.append(label)))
    await notes.get('a').fill(6_000, 6_300)
    await world.sleep(10)
    for (const from of [2_000, 5_999, 6_010, 6_150, 6_290]) {
      store.pageLoads = 0
      t.same(await notes.get('a').labels({ from, limit: 1 }), [from])
      t.ok(store.pageLoads <= 10, `${store.pageLoads} loads for position ${from}`)
    }
  })
})

t.test('a missing or damaged page is an error, and trimming past it repairs the log', async (t) => {
  await withNotes(1, async ({ notes, store, world }) => {
    const notebook = notes.get('a')
    await notebook.fill(0, 30)
    await world.sleep(10)
    const [key, next] = [store.keyOfPage(4), store.pages.get(store.keyOfPage(5))!]
    const damages = [{ etag: 'e', data: '{' }, { etag: 'e', data: '{}' }, next, undefined]
    for (const row of damages) {
      if (row === undefined) store.pages.delete(key)
      else store.pages.set(key, row)
      for (const options of [{ limit: 30 }, { from: 0, limit: 20 }, { from: 13, limit: 1 }]) {
        const message = /read the log "lines": .* position 12 to position 14 is missing.*before: 15/
        await t.rejects(notebook.labels(options), { code: 'BAD_STORE', message })
      }
    }
    t.same(await notebook.labels({ from: 9, limit: 3 }), [9, 10, 11], 'other pages are readable')
    await notebook.trim(15)
    t.same(await notebook.labels(), numbers(15, 30))
    await world.sleep(10)
    t.same(store.pageNumbers, numbers(5, 10))
  })
})

t.test('the error names the whole gap, and all other positions are readable', async (t) => {
  for (const lost of [[0], [0, 1, 2], [1, 2], [3, 4, 5], [8, 9], numbers(0, 10)]) {
    await withNotes(1, async ({ notes, store, world }) => {
      await notes.get('a').fill(0, 31)
      await world.sleep(10)
      for (const number of lost) store.pages.delete(store.keyOfPage(number))
      const [start, end] = [3 * lost[0], 3 * (lost[0] + lost.length)]
      const read = (options: object): Promise<unknown> => {
        const labels = notes.get('a').labels(options)
        return labels.catch(({ message }) => /position \d+ to position \d+/.exec(message)?.[0])
      }
      const gap = `position ${start} to position ${end - 1}`
      t.same(
        await Promise.all(numbers(0, 31).map((from) => read({ from, limit: 1 }))),
        numbers(0, 31).map((from) => (from >= start && from < end ? gap : [from])),
      )
      t.same([await read({ from: 0, before: 30, maxBytes: 1e6 }), await read({})], [gap, gap])
    })
  }
})

t.test('a capped log keeps accepting entries while its start passes through a gap', async (t) => {
  await withNotes(1, async ({ notes, store, world, faults }) => {
    const notebook = notes.get('a')
    await notebook.fill(0, 30)
    await world.sleep(10)
    const lost = [3, 4, 5].map(store.keyOfPage, store).map((key) => [key, store.pages.get(key)!])
    for (const [key] of lost) store.pages.delete(key as string)
    await notebook.trim(10)
    // These entries exceed what the tail can hold while its pages wait.
    for (let from = 30; from < 630; from += 30) await notebook.fill(from, from + 30)
    await world.sleep(10)
    t.same([store.log('a').tail, store.pageNumbers[0], faults], [[], 6, []])
    await t.rejects(notebook.labels(), { message: /position 10 to position 17/ })
    for (const [key, row] of lost) store.pages.set(key as string, row as never)
    t.same(await notebook.labels({ from: 16, limit: 3 }), [16, 17, 18], 'the pages can return')
    store.pages.delete(store.keyOfPage(5))
    await notebook.trim(18)
    await world.sleep(10)
    t.same([await notebook.labels(), store.pageNumbers], [numbers(18, 630), numbers(6, 210)])
  })
})

t.test('a page that is lost before the commit that seals it is written again', async (t) => {
  for (const failures of [0, 3]) {
    await withNotes(1, async ({ notes, store, world }) => {
      let [operations, left] = [0, failures]
      store.beforePage = () => {
        if (++operations === 2) store.pages.clear()
        return operations > 1 && left-- > 0 && Promise.reject(new Error('failing over'))
      }
      await notes.get('a').fill(0, 3)
      await world.sleep(20_000)
      t.ok(operations > 2, 'the page has been lost')
      t.same(await notes.get('a').labels(), [0, 1, 2])
    })
  }
})

t.test('a page that a trim has deleted is not written again', async (t) => {
  await withNotes(1, async ({ notes, store, world }) => {
    let operations = 0
    store.beforePage = () => ++operations === 2 && world.sleep(1_000)
    await notes.get('a').fill(0, 3)
    await world.sleep(10)
    await notes.get('a').trim(3)
    await world.sleep(5_000)
    t.same(store.pageNumbers, [])
  })
})

t.test('a message waits for a missing page instead of being dropped', async (t) => {
  await withNotes(1, async ({ notes, store, world }) => {
    await notes.get('a').fill(0, 3)
    await world.sleep(10)
    const [[key, row]] = store.pages
    store.pages.clear()
    await run(notes, 'b', (sender) => sender.post(notes, 'a', (receiver) => receiver.alarm()))
    await world.sleep(1_000)
    store.pages.set(key, row)
    await world.sleep(5_000)
    t.equal(store.record('a').state.title, '0,1,2')
  })
})

t.test('a failed load repeats the call, even if the method handles the error', async (t) => {
  await withNotes(1, async ({ notes, store, world }) => {
    await notes.get('a').fill(0, 3)
    await world.sleep(10)
    let failures = 2
    store.beforePage = () => failures-- > 0 && Promise.reject(new Error('connection reset'))
    t.same(await run(notes, 'a', (notebook) => notebook.labels().catch(() => [])), [0, 1, 2])
    failures = 1
    await notes.get('a').remind(0)
    await world.sleep(3_000)
    t.equal(store.record('a').state.title, '0,1,2', 'an alarm is retried too')
  })
})

t.test('code that outlives its call cannot change the log', async (t) => {
  await withNotes(1, async ({ notes, faults }) => {
    let late!: Notebook
    await run(notes, 'a', (notebook) => (late = notebook).fill(0, 2))
    late.fill(2, 3)
    late.trim(2)
    t.same(await notes.get('a').labels(), [0, 1])
    t.match(faults, [{ code: 'BAD_OPTION', message: /^append was called after/ }])
  })
})

t.test('invalid use is rejected with the reason', async (t) => {
  await withNotes(1, async ({ notes, world }) => {
    const cases: readonly [(notebook: Notebook) => unknown, string, RegExp][] = [
      [() => new EntityLog({} as never, 'a'), 'BAD_OPTION', /expected an entity/],
      [(one) => new EntityLog(one, ''), 'BAD_OPTION', /a name of 1 to 64 characters/],
      [(one) => new EntityLog(one, 'a'.repeat(65)), 'BAD_OPTION', /a name of 1 to 64/],
      [(one) => new EntityLog(one, 7 as never), 'BAD_OPTION', /got 7/],
      [({ lines }) => lines.append(undefined), 'BAD_VALUE', /cannot append undefined/],
      [({ lines }) => lines.append({ at: new Date() }), 'BAD_VALUE', /value\.at is an instance/],
      [(one) => one.fill(0, 350), 'MESSAGE_TOO_LARGE', /appended more than 1048576 bytes/],
      [({ lines }) => lines.read({ after: 1 } as never), 'BAD_OPTION', /unknown option "after"/],
      [({ lines }) => lines.read({ from: -1 }), 'BAD_OPTION', /lines.read: from: expected/],
      [({ lines }) => lines.read({ before: 0.5 }), 'BAD_OPTION', /lines.read: before: expected/],
      [({ lines }) => lines.read({ limit: 0 }), 'BAD_OPTION', /lines.read: limit: expected/],
      [({ lines }) => lines.trim({} as never), 'BAD_OPTION', /expected either/],
      [({ lines }) => lines.trim({ before: 1, keep: 1 }), 'BAD_OPTION', /expected either/],
      [({ lines }) => lines.trim({ keep: NaN }), 'BAD_OPTION', /lines.trim: keep: expected/],
      [({ lines }) => lines.trim({ before: -1 }), 'BAD_OPTION', /lines.trim: before: expected/],
    ]
    for (const [script, code, message] of cases) {
      await t.rejects(run(notes, 'a', script), { code, message }, String(message))
    }
    const create = (from: number, to: number): Promise<void> => {
      return run(notes, 'a', (one) => {
        for (const name of numbers(from, to)) new EntityLog(one, `${name}`).append(large(name))
      })
    }
    await create(0, 31)
    await t.rejects(create(30, 33), /cannot create the log "32", because the entity has 32 logs/)
    const { cluster } = world.node(0)
    t.throws(
      () => entities(cluster!, 'gyre:pages:notes', Notebook, { store: memoryStore() }),
      /does not start with/,
    )
  })
  t.throws(() => new Notebook().lines.length, /this entity was created with new/)
})

t.test(
  'inspect describes the logs, replace keeps them, and delete removes their pages',
  async (t) => {
    await withNotes(1, async ({ notes, store, world }) => {
      const damage = (key: string): void => store.edit(key, (record) => (record.receipts = 'none'))
      for (const isDamaged of [false, true]) {
        await notes.get('a').fill(0, 10)
        await notes.get('a').trim(4)
        await world.sleep(10)
        t.same((await notes.inspect('a')).logs, [{ name: 'lines', start: 4, length: 6, pages: 2 }])
        if (isDamaged) damage('a')
        await notes.repair('a', { action: 'replace', overwrite: true, state: { title: 'new' } })
        t.same(await notes.get('a').labels(), numbers(4, 10))
        if (isDamaged) damage('a')
        await notes.repair('a', { action: 'delete' })
        t.match(await notes.inspect('a'), { exists: false, logs: undefined })
        await world.sleep(2_000)
        t.same(store.pageNumbers, [])
      }
    })
  },
)

t.test(
  'a read with maxBytes returns the entries that fit, and loads only their pages',
  async (t) => {
    await withNotes(1, async ({ notes, store }) => {
      await notes.get('a').fill(0, 31)
      await new Promise((resolve) => setTimeout(resolve, 1_000))
      const wrong: unknown[] = []
      await run(notes, 'a', async ({ lines }) => {
        lines.append('€'.repeat(1_000))
        const ranges = numbers(0, 34).flatMap((at) => [
          { from: at },
          { before: at },
          { from: 4, before: at },
        ])
        for (const range of ranges) {
          const all = await lines.read(range)
          for (const maxBytes of [1, 6_003, 6_004, 9_006, 20_000, 1e6]) {
            const count = Math.max(1, Math.floor(maxBytes / 3_002))
            const expected = 'from' in range ? all.slice(0, count) : all.slice(-count)
            store.pageLoads = 0
            const actual = await lines.read({ ...range, maxBytes })
            const isEqual =
              actual.length === expected.length &&
              actual.every(
                ({ position, value }, at) =>
                  position === expected[at].position && value === expected[at].value,
              )
            if (!isEqual || store.pageLoads > 2 + count / 3) wrong.push({ range, maxBytes })
          }
        }
      })
      t.same(wrong, [])
      await t.rejects(notes.get('a').labels({ maxBytes: 0 }), { code: 'BAD_OPTION' })
    })
  },
)
