import { execFile } from 'node:child_process'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
// @ts-expect-error -- The benchmarks have no type declarations.
import { loadBuild } from '../../bench/entities/build.js'
import type { Entity } from '../../lib/entities/index.js'
import { until } from '../support/until.js'
import { DIARY_CONTENTS, fillDiaries, openDiaries, readDiaries } from './diaries.js'
import {
  fillMeters,
  fillSchedule,
  isScheduleResumed,
  METER_CONTENTS,
  openMeters,
  openSchedule,
  readMeters,
} from './meters.js'
import { fillOrders, openOrders, ORDER_CONTENTS, readOrders } from './orders.js'
import { fillParcels, openParcels, PARCEL_CONTENTS, readParcels } from './parcels.js'
import { hasCallIds, hasLogs, hasQueues, hasRunners } from './releases.js'

// Programs that use entities, and that run with any build. record.ts runs them with a release to
// record its fixtures, and entities.test.ts runs them against those fixtures.

export const require: NodeJS.Require = createRequire(import.meta.url)

/** Imports a module of the build in `folder`. */
export function loadModule(folder: string, path: string): Promise<any> {
  return import(pathToFileURL(join(folder, path)).href)
}

/** Creates an entity store with the exports of a build. */
export type StoreFactory = (gyre: any) => object

export const inMemory: StoreFactory = (gyre) => gyre.memoryStore()

export function inPostgres(client: any): StoreFactory {
  const query = (text: string, values: unknown[]): unknown => client.query(text, values)
  return (gyre) => gyre.postgresStore({ query })
}

export function inRedis(client: any): StoreFactory {
  const evaluate = (script: string, keys: string[], args: string[]): unknown => {
    return client.eval(script, keys.length, ...keys, ...args)
  }
  return (gyre) => gyre.redisStore({ evaluate })
}

/** The databases hash a long key, and quote a key that starts with a double quote. */
const KEYS = ['ann', 'zoë\n🛒', '"quoted"', 'long-'.repeat(60)]
const FAR_FUTURE = Date.UTC(2200, 0)

/** A member that hosts the entity types of the stored fixtures. */
export interface Bank {
  readonly gyre: any
  readonly cluster: any
  readonly accounts: any
  readonly tallies: any
  /** Undefined if the release has no logs and tasks. */
  readonly diaries: any
  /** Undefined if the release has no runners. */
  readonly orders: any
  /** Undefined if the release has no call ids. */
  readonly meters: any
  /** The types `parcels` and `depots`. Undefined if the release has no queues. */
  readonly post: any
  /** The runs of the schedule. Undefined if the release has no schedules, or the entities come from an export. */
  readonly dueTimes: number[] | undefined
}

/**
 * Starts a member with the build in `folder`, and passes it to `use`. The member uses only the
 * features of the release `commit`. A `writer` never finishes an alarm, a message or a task, so they
 * remain in the store for the `reader`.
 */
export async function withBank<T>(
  commit: string,
  folder: string,
  createStore: StoreFactory,
  role: 'writer' | 'reader',
  use: (bank: Bank) => Promise<T>,
): Promise<T> {
  const gyre = { ...(await loadBuild(folder)), ...(await loadBuild(folder, ['./cron'])) }
  const mayFinish = role === 'reader' ? undefined : new Promise(() => {})

  class Account extends (gyre.Entity as typeof Entity) {
    state = { balance: 0 }
    deposit(amount: number): number {
      return (this.state.balance += amount)
    }
    pay(to: string, amount: number): void {
      this.state.balance -= amount
      this.send<Account>(accounts, to).receive(amount)
    }
    async receive(amount: number): Promise<void> {
      await mayFinish
      this.state.balance += amount
    }
    remind(at: number): void {
      this.setAlarm(at)
    }
    async alarm(): Promise<void> {
      await mayFinish
      this.state.balance += 1_000
    }
    remove(): void {
      this.destroy()
    }
    read(): object {
      return { ...this.state, alarmAt: this.alarmAt }
    }
  }

  class Tally extends gyre.Entity {
    state = 0n
    add(amount: bigint): bigint {
      return (this.state += amount)
    }
  }

  const cluster = await gyre.joinCluster({ bind: '127.0.0.1:0' })
  const store = createStore(gyre)
  const migrate = (): never => {
    throw new Error('the version of the state was not read')
  }
  const accounts = gyre.entities(cluster, 'accounts', Account, { store, version: 2, migrate })
  const codec = { stringify: String, parse: BigInt }
  const tallies = gyre.entities(cluster, 'tallies', Tally, { store, codec })
  const diaries = hasLogs(commit) ? openDiaries(gyre, cluster, store, mayFinish) : undefined
  const orders = hasRunners(commit) ? openOrders(gyre, cluster, store, mayFinish) : undefined
  const meters = hasCallIds(commit) ? openMeters(gyre, cluster, store) : undefined
  const post = hasQueues(commit) ? openParcels(gyre, cluster, store, mayFinish) : undefined
  const hasSchedule = hasCallIds(commit) && createStore !== inMemory
  const dueTimes = hasSchedule ? openSchedule(gyre, cluster, store, mayFinish) : undefined
  try {
    return await use({ gyre, cluster, accounts, tallies, diaries, orders, meters, post, dueTimes })
  } finally {
    await cluster.close()
  }
}

/** Creates records with every optional member of the format. */
export async function fillBank(bank: Bank): Promise<void> {
  const { accounts, tallies, diaries, orders, meters, post, dueTimes } = bank
  for (const [at, key] of KEYS.entries()) await accounts.get(key).deposit(at + 1)
  await accounts.get('payer').deposit(50)
  await accounts.get('payer').pay('payee', 20)
  await accounts.get('later').remind(FAR_FUTURE)
  await accounts.get('overdue').remind(1_000)
  await accounts.get('removed').deposit(5)
  await accounts.get('removed').remove()
  await tallies.get('large').add(2n ** 70n)
  if (diaries !== undefined) await fillDiaries(diaries)
  if (orders !== undefined) await fillOrders(orders)
  if (meters !== undefined) await fillMeters(meters)
  if (post !== undefined) await fillParcels(post)
  if (dueTimes !== undefined) await fillSchedule(dueTimes, meters)
}

const BANK_CONTENTS = {
  deposits: [11, 12, 13, 14],
  payee: { balance: 20 },
  overdue: { balance: 1_000 },
  payer: { balance: 30 },
  later: { balance: 0, alarmAt: FAR_FUTURE },
  removed: { balance: 0 },
  large: 2n ** 70n + 1n,
}

/** Returns what `readBank` must find after `fillBank`. */
export function contentsOf(commit: string): object {
  return {
    ...BANK_CONTENTS,
    diaries: hasLogs(commit) ? DIARY_CONTENTS : undefined,
    orders: hasRunners(commit) ? ORDER_CONTENTS : undefined,
    meters: hasCallIds(commit) ? METER_CONTENTS : undefined,
    post: hasQueues(commit) ? PARCEL_CONTENTS : undefined,
    hasLostSchedule: false,
  }
}

/** Waits for the stored message and the overdue alarm, and then reads and changes the entities. */
export async function readBank(bank: Bank): Promise<object> {
  const { accounts, tallies, diaries, orders, meters, post, dueTimes } = bank
  const read = (key: string): Promise<any> => accounts.get(key).read()
  // Nothing has called the payer yet, so only its stored wake time can deliver the message.
  await until(async () => (await read('payee')).balance > 0 && (await read('overdue')).balance > 0)
  return {
    deposits: await Promise.all(KEYS.map((key) => accounts.get(key).deposit(10))),
    payee: await read('payee'),
    overdue: await read('overdue'),
    payer: await read('payer'),
    later: await read('later'),
    removed: await read('removed'),
    large: await tallies.get('large').add(1n),
    diaries: diaries && (await readDiaries(diaries)),
    orders: orders && (await readOrders(orders)),
    meters: meters && (await readMeters(meters)),
    post: post && (await readParcels(post)),
    hasLostSchedule: dueTimes !== undefined && !(await isScheduleResumed(dueTimes, meters)),
  }
}

/** Fills a SQLite file, or rejects unless the file has the expected contents. */
export async function runOnSqlite(
  role: 'writer' | 'reader',
  commit: string,
  build: string,
  file: string,
): Promise<void> {
  const program = ['--import=./test/typescript.mjs', 'test/released/sqlite.ts']
  await promisify(execFile)(process.execPath, [...program, role, commit, build, file])
}

const exportOf = (folder: string, type: string): string => join(folder, `${type}.jsonl`)

const typesOf = (bank: Bank): string[] => {
  const types = { ...bank, ...bank.post }
  return ['accounts', 'tallies', 'diaries', 'orders', 'meters', 'parcels', 'depots'].filter(
    (type) => types[type],
  )
}

export async function exportBank(bank: Bank, folder: string): Promise<void> {
  for (const type of typesOf(bank)) {
    await bank.gyre.exportEntities(bank.cluster, type, exportOf(folder, type))
  }
}

export async function importBank(bank: Bank, folder: string): Promise<void> {
  const files = typesOf(bank).map((type) => exportOf(folder, type))
  await bank.gyre.importEntities(bank.cluster, files)
}

/** The number of slots in the rings whose messages are recorded. */
export const SLOTS = 4

/** Stands between a member and the network. `send` sends a request, and returns the response. */
export type Interceptor = (
  topic: string,
  request: Uint8Array,
  send: (request: Uint8Array) => Promise<Uint8Array>,
) => Promise<Uint8Array>

/** Passes the requests that an adapter sends on the given topics through `interceptor`. */
export function intercept(ring: any, topics: readonly string[], interceptor: Interceptor): void {
  const { peers } = ring
  const original = peers.request.bind(peers)
  peers.request = (id: string, topic: string, body: Uint8Array, options?: object) => {
    const send = (request: Uint8Array): Promise<Uint8Array> => original(id, topic, request, options)
    return topics.includes(topic) ? interceptor(topic, body, send) : send(body)
  }
}

/**
 * Lets a simulated member that owns nothing use a table of the memory store, so
 * that every operation becomes one request to the other member. Returns the results.
 */
export async function callRemotely(folder: string, interceptor: Interceptor): Promise<unknown[]> {
  const gyre = await loadBuild(folder)
  const { simulate } = await loadModule(folder, 'dist/sim/index.js')

  const results: unknown[] = []
  await simulate({ nodes: 2, seed: 1 }, async (world: any) => {
    const clusters = await world.joinAll()
    clusters[1].setTraits({ weight: 0 })
    await world.sleep(2_000)
    const [, table] = clusters.map((cluster: any, at: number) => {
      return world.node(at).run(() => {
        const store = gyre.memoryStore({ backups: 0, minMembers: 1 })
        const ring = cluster.ring('rows', { slots: SLOTS })
        // A member lists the slots that it owns, even if their rows are still on another member.
        const owned = { value: Array.from({ length: SLOTS }, (_, slot) => slot) }
        return store.open({ type: 'rows', cluster, ring: Object.create(ring, { owned }) })
      })
    })
    await world.sleep(10_000)
    intercept(
      clusters[1].ring('rows', { slots: SLOTS }),
      ['memory.execute', 'memory.list'],
      interceptor,
    )
    const operations = [
      () => table.commit('a', undefined, { etag: 'first', data: 'crème', wakeAt: 1_000 }),
      () => table.commit('b', undefined, { etag: 'second', data: '' }),
      () => table.commit('a', 'outdated'),
      () => table.load('a'),
      () => table.due(2_000, { limit: 10 }),
      () => table.due(2_000, { limit: 1, cursor: '0:' }),
      () => table.keys({ limit: 10 }),
      () => table.commit('a', 'first', null),
      () => table.load('a'),
    ]
    for (const operation of operations) results.push((await world.node(1).run(operation)) ?? null)
  })
  return results
}
