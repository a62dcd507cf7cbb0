import t from 'tap'
import { memoryStore } from '../../../lib/entities/index.js'
import { keyOn, never } from '../members.js'
import { PAGES, large, numbers, run, withNotes } from '../logs/notebooks.js'

const failing = (): Promise<never> => Promise.reject(new Error('disk full'))

t.test('the next owner writes and deletes the pages that a crash has left pending', async (t) => {
  await withNotes(2, async ({ all, store, world }) => {
    const [grown, trimmed, destroyed] = ['a', 'b', 'c'].map((prefix) => keyOn(all[1], prefix))
    for (const key of [trimmed, destroyed]) await all[0].get(key).fill(0, 9)
    await world.sleep(10)
    store.beforePage = never
    await all[0].get(grown).fill(0, 3)
    await all[0].get(trimmed).trim(7)
    await all[0].get(destroyed).remove()
    t.match(store.log(grown), { to: 0, tail: { length: 3 } }, 'no unwritten page is named')
    t.match(store.log(destroyed), { deletions: [{ from: 0, to: 3 }] })
    world.kill(1)
    store.beforePage = () => {}
    await world.sleep(10_000)
    t.same(store.pageNumbers, [0, 2])
    t.match([store.log(grown), store.log(trimmed)], [{ to: 1 }, { from: 2 }])
  })
})

t.test('a page that arrives after its deletion is deleted ten minutes later', async (t) => {
  await withNotes(2, async ({ all, store, world }) => {
    const [kept, trimmed, destroyed] = ['a', 'b', 'c'].map((prefix) => keyOn(all[1], prefix))
    const late: (() => void)[] = []
    store.beforePage = () => new Promise<void>((arrive) => late.push(arrive))
    for (const key of [kept, trimmed, destroyed]) await all[0].get(key).fill(0, 3)
    await world.sleep(10)
    world.kill(1)
    store.beforePage = () => {}
    await all[0].get(trimmed).trim(3)
    await all[0].get(destroyed).remove()
    await world.sleep(5_000)
    t.equal(store.pages.size, 1)
    for (const arrive of late) arrive()
    await world.sleep(10)
    t.equal(store.pages.size, 3)
    await world.sleep(610_000)
    t.equal(store.pages.size, 1)
    t.same(await all[0].get(kept).labels(), [0, 1, 2])
    t.same(store.log(kept).deletions, [])
    t.equal(store.record(destroyed), null)
  })
})

t.test(
  'an entity that is created again never sees or loses pages of its predecessor',
  async (t) => {
    await withNotes(1, async ({ notes, store, world }) => {
      const notebook = notes.get('a')
      await notebook.fill(0, 30)
      await world.sleep(10)
      // The first round is still searching and writing when the entity is destroyed.
      store.beforePage = () => world.sleep(50)
      await run(notes, 'a', (one) => [one.trim(14), one.fill(30, 33)].length)
      await notebook.remove()
      await notebook.fill(100, 109)
      await world.sleep(1_000)
      t.same(await notebook.labels(), numbers(100, 109))
      t.same(store.pageNumbers, [0, 1, 2])
    })
  },
)

t.test('a long log is deleted in several rounds', async (t) => {
  await withNotes(1, async ({ notes, store, world }) => {
    for (const from of [0, 300, 600]) await notes.get('a').fill(from, from + 300)
    await world.sleep(10)
    t.equal(store.pages.size, 300)
    await notes.get('a').trim(900)
    await world.sleep(10)
    t.equal(store.pages.size, 0)
    t.equal(await run(notes, 'a', ({ lines }) => lines.append(1)), 900, 'positions continue')
  })
})

t.test('calls wait for slow pages, so that the record stays small', async (t) => {
  await withNotes(1, async ({ notes, store, world }) => {
    let [runs, longestTail] = [0, 0]
    store.beforePage = () => {
      longestTail = Math.max(longestTail, store.log('a').tail.length)
      return world.sleep(20)
    }
    const fill = (at: number) => run(notes, 'a', (one) => [runs++, one.fill(at, at + 100)][0])
    await Promise.all([0, 100, 200, 300, 400, 500].map(fill))
    t.equal(runs, 6, 'no call was repeated')
    t.ok(longestTail < 300, `${longestTail} entries`)
    t.same(await notes.get('a').labels(), numbers(0, 600))
  })
})

t.test('failing pages are reported and retried, and block only appends', async (t) => {
  const options = { timeoutMs: 3_000 }
  await withNotes(
    1,
    async ({ notes, store, world, faults }) => {
      const notebook = notes.get('a')
      store.beforePage = failing
      await notebook.fill(0, 200)
      await t.rejects(
        notebook.fill(200, 201),
        /logs are waiting for the store to accept their pages/,
      )
      t.same(await notebook.labels({ limit: 1 }), [199])
      const message = /the log pages of notes\("a"\) cannot be written or deleted.*disk full/
      t.match(faults, [{ code: 'BAD_STORE', message }])
      t.match((await notes.inspect('a')).lastErrors, [{ kind: 'log', message }])
      await notebook.trim(100)
      t.match(store.log('a').deletions, [{ from: 0, to: 66, at: Number }], 'the writes may arrive')
      store.beforePage = () => {}
      await world.sleep(10_000)
      t.same(store.pageNumbers, numbers(33, 66))
      t.same((await notes.inspect('a')).lastErrors, [])
    },
    options,
  )
})

t.test(
  'a page whose write had no outcome is adopted, and a foreign page is replaced',
  async (t) => {
    await withNotes(1, async ({ notes, store, world }) => {
      await notes.get('a').fill(0, 3)
      await world.sleep(10)
      const keyOf = (number: number): string => store.keyOfPage(0).replace(/\d+$/, `${number}`)
      const pageOf = (first: number, labels: number[]): string => {
        return JSON.stringify({ first, entries: labels.map((one) => JSON.stringify(large(one))) })
      }
      store.pages.set(keyOf(1), { etag: 'earlier', data: pageOf(3, [3, 4, 5]) })
      store.pages.set(keyOf(2), { etag: 'lost', data: pageOf(6, [-1, -2, -3]) })
      await notes.get('a').fill(3, 9)
      await world.sleep(10)
      t.match(store.log('a'), { to: 3 })
      t.equal(store.pages.get(keyOf(1))?.etag, 'earlier')
      t.same(await notes.get('a').labels(), numbers(0, 9))

      // A member whose record is outdated must not replace the page of the current owner.
      store.pages.set(keyOf(3), { etag: 'newer', data: pageOf(9, [7, 7, 7]) })
      store.beforePage = () => {
        store.edit('a', ({ logs }) => Object.assign(logs.lines, { to: 4, tailStart: 12, tail: [] }))
        store.beforePage = () => {}
      }
      await notes.get('a').fill(9, 12)
      await world.sleep(10)
      t.same(await notes.get('a').labels({ limit: 3 }), [7, 7, 7])
    })
  },
)

t.test('a deletion stays pending if its page changes meanwhile', async (t) => {
  await withNotes(1, async ({ notes, store, world }) => {
    await notes.get('a').fill(0, 3)
    await world.sleep(10)
    store.beforePage = (operation) => {
      if (operation !== 'commit') return
      store.pages.set(store.keyOfPage(0), { etag: 'other', data: '' })
      store.beforePage = () => {}
    }
    await notes.get('a').remove()
    await world.sleep(10)
    t.equal(store.pages.size, 1)
    await world.sleep(2_000)
    t.equal(store.pages.size, 0)
  })
})

t.test('the table of pages is opened only when needed, and closed with its type', async (t) => {
  const events: string[] = []
  const inner = memoryStore({ minMembers: 1 })
  const open: typeof inner.open = (context) => {
    const table = inner.open(context)
    events.push(`open ${context.type}`)
    if (context.type !== PAGES) return table
    return { ...table, close: () => void events.push('close') }
  }
  await withNotes(
    1,
    async ({ notes, world }) => {
      await notes.get('a').fill(0, 2)
      t.same(events, ['open notes'])
      let late!: () => Promise<unknown>
      await run(notes, 'a', (one) => void (one.fill(2, 9), (late = () => one.labels())))
      await world.sleep(10)
      await notes.close()
      await t.rejects(late(), /this member has closed the entity type/)
      t.same(events, ['open notes', `open ${PAGES}`, 'close'])
    },
    { store: { open } },
  )
})

t.test(
  'in the memory store, pages share the slot of their entity and are never listed',
  async (t) => {
    const tables: any[] = []
    const inner = memoryStore()
    const store: typeof inner = { open: (context) => tables[tables.push(inner.open(context)) - 1] }
    await withNotes(
      3,
      async ({ all, world }) => {
        const key = keyOn(all[0], 'k'.repeat(1_000))
        await all[1].get(key).fill(0, 60)
        await world.sleep(100)
        const sizes = tables[0].driver.replica.rows.map(({ size }: { size: number }) => size)
        t.same(sizes.filter(Boolean), [21])
        t.same(await tables[0].keys({ limit: 5 }), { keys: [key] })
        t.same(await tables[3].keys({ limit: 5 }), { keys: [] })
        world.kill(0)
        t.same(await all[1].get(key).labels(), numbers(0, 60))
      },
      { store },
    )
  },
)
