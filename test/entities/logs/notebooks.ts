import {
  type Entities,
  Entity,
  EntityLog,
  type EntityLogReadOptions,
  type EntityOptions,
  type EntityRow,
  entities,
  memoryStore,
} from '../../../lib/entities/index.js'
import type { StoredLog } from '../../../lib/entities/records/stored-logs.js'
import type { Cluster, GyreError } from '../../../lib/index.js'
import { simulate } from '../../../sim/index.js'
import { SharedStore } from '../../support/accounts.js'
import type { World } from '../members.js'

export const PAGES = 'gyre:pages:notes'

/** Returns an entry of which three fill a page. */
export const large = (label: unknown): string => `${label}`.padEnd(3_000)
export const numbers = (from: number, to: number): number[] => {
  return Array.from({ length: to - from }, (_, index) => from + index)
}

/** The body of the next call of `Notebook.run`. */
type Script = (notebook: Notebook) => unknown
const scripts: Script[] = []

export class Notebook extends Entity {
  state = { title: '' }
  lines = new EntityLog<unknown>(this, 'lines')

  run(script: number): unknown {
    return scripts[script](this)
  }

  /** Appends the large entries with the labels from `from` to `to - 1`. */
  fill(from: number, to: number): void {
    for (const label of numbers(from, to)) this.lines.append(large(label))
  }

  async labels(options: EntityLogReadOptions = { limit: 10_000 }): Promise<number[]> {
    return (await this.lines.read(options)).map(({ value }) => Number(value))
  }

  trim(before: number): void {
    this.lines.trim({ before })
  }

  remove(): void {
    this.destroy()
  }

  remind(at: number): void {
    this.setAlarm(at)
  }

  post(type: Entities<Notebook>, key: string, script: Script): void {
    this.send(type, key).run(scripts.push(script) - 1)
  }

  async alarm(): Promise<void> {
    this.state.title = `${await this.labels()}`
  }
}

/** Runs a function as a method of an entity. */
export function run(notes: Entities<Notebook>, key: string, script: Script): Promise<any> {
  return notes.get(key).run(scripts.push(script) - 1)
}

/** A store whose rows a test can examine, and whose operations on pages it can disturb. */
export class NoteStore extends SharedStore {
  /** Runs before each operation on a page. */
  beforePage: (operation: string) => unknown = () => {}
  pageLoads = 0

  constructor() {
    super()
    this.before = (operation, _member, type) => {
      if (type !== PAGES) return undefined
      this.pageLoads += Number(operation === 'load')
      return this.beforePage(operation)
    }
  }

  get pages(): Map<string, EntityRow> {
    return this.rows(PAGES)
  }

  /** The numbers of all stored pages. */
  get pageNumbers(): number[] {
    return [...this.pages.keys()].map((key) => Number(key.split('/')[2])).toSorted((a, b) => a - b)
  }

  keyOfPage(number: number): string {
    return [...this.pages.keys()].find((key) => key.endsWith(`/${number}`)) as string
  }

  record(key: string): any {
    return JSON.parse(this.rows('notes').get(key)?.data ?? 'null')
  }

  log(key: string): StoredLog {
    return this.record(key).logs?.lines
  }

  /** Changes a stored record behind the back of its owner. */
  edit(key: string, change: (record: any) => unknown): void {
    const [rows, record] = [this.rows('notes'), this.record(key)]
    change(record)
    rows.set(key, { ...rows.get(key), etag: crypto.randomUUID(), data: JSON.stringify(record) })
  }
}

export function openNotes(cluster: Cluster, options: EntityOptions): Entities<Notebook> {
  return entities(cluster, 'notes', Notebook, {
    store: memoryStore(),
    ring: { slots: 4 },
    ...options,
  })
}

interface Scene {
  readonly world: World
  /** The handle of each member, and that of the first member. */
  readonly all: Entities<Notebook>[]
  readonly notes: Entities<Notebook>
  readonly store: NoteStore
  readonly faults: GyreError[]
}

export async function withNotes(
  nodes: number,
  body: (scene: Scene) => Promise<void>,
  options: EntityOptions = {},
): Promise<void> {
  await simulate({ nodes, seed: 1, checks: false }, async (world) => {
    const [store, faults] = [new NoteStore(), [] as GyreError[]]
    const all = (await world.joinAll()).map((cluster, index) => {
      cluster.on('fault', (error) => void faults.push(error as GyreError))
      return world.node(index).run(() => openNotes(cluster, { store, ...options }))
    })
    await Promise.all(all.map(({ ring }) => ring.settled()))
    await body({ world, all, notes: all[0], store, faults })
  })
}
