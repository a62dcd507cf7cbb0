import t from 'tap'
import { Entity, EntityTask, entities, memoryStore } from '../../../../lib/entities/index.js'
import { simulate } from '../../../../sim/index.js'

const KEYS = Array.from({ length: 80 }, (_, at) => `k${at}`)
const MAX_TASKS = 2
const TIGHT_HEAP_BYTES = 16 * 2 ** 20
/** Eleven such results exceed what an owner holds for one name. */
const RESULT = 'x'.repeat(100_000)

for (const runOn of ['owner', 'any'] as const) {
  t.test(`a full store holds back the tasks whose results wait for room (${runOn})`, async (t) => {
    await simulate({ nodes: 2, checks: false }, async (world) => {
      const [stored, purged] = [new Set<string>(), new Set<string>()]
      let runs = 0
      const render = async (): Promise<string> => {
        await new Promise((resolve) => setTimeout(resolve, 500))
        runs++
        return RESULT
      }
      class Report extends Entity {
        state = { text: '' }
        render = new EntityTask(this, 'render', render, ({ result }) => this.#keep(result), {
          runOn,
        })
        purge = new EntityTask(
          this,
          'purge',
          () => {},
          () => void purged.add(this.key),
          { runOn },
        )
        start() {
          this.render.start()
        }
        clear() {
          this.state.text = ''
        }
        shortenAndPurge() {
          this.state.text = this.state.text.slice(1_000)
          this.purge.start()
        }
        #keep(text: string) {
          this.state.text = purged.size > 0 ? '' : text
          stored.add(this.key)
        }
      }
      const clusters = await world.joinAll({ maxMemoryBytes: 1_048_576 })
      const [reports] = clusters.map((cluster, index) => {
        cluster.on('fault', () => {})
        cluster.memory.measured(TIGHT_HEAP_BYTES, 0)
        const options = { store: memoryStore(), maxTasks: MAX_TASKS, ring: { slots: 16 } }
        return world.node(index).run(() => entities(cluster, 'reports', Report, options))
      })
      await Promise.all(KEYS.map((key) => reports.get(key).start()))
      await world.sleep(30_000)
      const waiting = runs - stored.size
      t.ok(waiting > 0 && waiting <= 2 * (11 + 3 * MAX_TASKS), `${waiting} results wait for room`)

      const full = [...stored]
      await reports.get(full[0]).shortenAndPurge()
      await world.sleep(1_000)
      t.equal(purged.size, 1, 'a task of another name still runs')

      for (const key of full) await reports.get(key).clear()
      await world.until(() => stored.size === KEYS.length, 120_000)
      t.equal(runs, KEYS.length, 'every task runs once when there is room')
    })
  })
}

for (const isTight of [false, true]) {
  const when = isTight ? 'as soon as' : 'while'
  t.test(`later tasks of the same name free a full store ${when} the heap has room`, async (t) => {
    await simulate({ nodes: 1, checks: false }, async (world) => {
      const ended = new Set<string>()
      const transfer = async (_: unknown, upload: string): Promise<string> => {
        await new Promise((resolve) => setTimeout(resolve, 500))
        return upload ? '' : RESULT
      }
      class File extends Entity {
        state = { text: '' }
        transfer = new EntityTask(this, 'transfer', transfer, ({ result }) => {
          this.state.text = result ?? ''
          ended.add(this.key)
        })
        start(upload: string) {
          this.transfer.start(upload)
        }
      }
      const [cluster] = await world.joinAll({ maxMemoryBytes: 3_300_000 })
      cluster.on('fault', () => {})
      if (isTight) cluster.memory.measured(TIGHT_HEAP_BYTES, 0)
      const options = { maxTasks: 1, ring: { slots: 16 }, store: memoryStore({ minMembers: 1 }) }
      const files = entities(cluster, 'files', File, options)
      const [downloads, uploads] = [KEYS.slice(0, 24), KEYS.slice(24, 48)]
      await Promise.all(downloads.map((key) => files.get(key).start('')))
      await Promise.all(uploads.map((key) => files.get(key).start('x'.repeat(120_000))))
      await world.sleep(30_000)
      if (isTight) {
        t.notOk(
          uploads.some((key) => ended.has(key)),
          'the uploads are held back',
        )
        cluster.memory.measured(16 * TIGHT_HEAP_BYTES, 0)
      }
      await world.sleep(90_000)
      t.equal(ended.size, downloads.length + uploads.length, 'every task finishes')
    })
  })
}
