import type { Replica, View } from '../../../../lib/entities/stores/replication/index.js'
import { forbid } from '../../../../sim/histories/forbid.js'
import type { SimulatedWorld } from '../../../../sim/simulate/world/simulated-world.js'
import { type Depot, ParcelService, TYPES, type TypeName } from './parcel-service.js'
import { ParcelWorkload } from './parcel-workload.js'

const EVENTS = 5
/** The caller, the first hosts, a host for each event, and the two large hosts. */
export const MEMORY_NODES: number = 1 + 4 + EVENTS + 2
const [MIN_LIMIT_BYTES, MAX_LIMIT_BYTES, LARGE_LIMIT_BYTES] = [1_000_000, 2_500_000, 100_000_000]
/** By default, the limit is this share of the heap. A host that exceeded its heap would have died. */
const LIMIT_SHARE = 0.85
/** The share of its limit up to which a host must accept a last copy. */
const LAST_COPY_SHARE = 1.03
const POLL_MS = 10

const between = (least: number, most: number): number => least + Math.random() * (most - least)
const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0)

/** Fills hosts that have small and unequal limits, and then kills, stops, adds and isolates them. */
export class MemoryRun {
  private readonly world: SimulatedWorld
  private readonly service: ParcelService
  private hosts: Depot[] = []
  /** The slots whose holders have all ended in some view. Each entry consists of a type and a slot. */
  private readonly orphaned = new Set<string>()
  private readonly endedNames = new Set<string>()
  private readonly seenViews = new Set<View>()
  private workload!: ParcelWorkload
  private isOver = false

  constructor(world: SimulatedWorld) {
    this.world = world
    this.service = new ParcelService(world)
  }

  /** @throws Error if a host exceeds its heap, data is lost needlessly or silently, or a backup stays away */
  async run(): Promise<void> {
    const { world } = this
    const caller = await this.service.start()
    const workload = (this.workload = new ParcelWorkload(world, caller))
    for (let count = Math.floor(between(3, 5)); count > 0; count--) await this.join()
    await world.until(() => this.hosts.every(({ cluster }) => cluster.readiness().ready), 30_000)
    this.watch().catch((error: unknown) => world.fail(error))
    const stop = workload.start()
    await this.fill()
    for (let count = 0; count < EVENTS; count++) {
      await this.disturb()
      await world.sleep(Math.random() < 0.4 ? between(0, 100) : between(500, 3_000))
    }
    await stop()
    await this.recover(caller)
    this.isOver = true
  }

  /** Half of the runs fill the store until it refuses, and the others leave some room. */
  private async fill(): Promise<void> {
    const { world, workload, hosts } = this
    const share = Math.random() < 0.5 ? Infinity : between(0.2, 0.4)
    const bytes = share * sum(hosts.map(({ limitBytes }) => limitBytes))
    workload.refused = () => {
      const isFull = hosts.some(
        ({ cluster, limitBytes }) => cluster.memory.storedBytes > 0.95 * limitBytes,
      )
      const isReported = hosts.some(({ cluster }) => {
        return cluster.status().troubles.some(({ code }) => code.startsWith('MEMORY_'))
      })
      forbid(
        !isFull || !isReported,
        'a write was refused early, or without a problem in the status',
      )
      workload.refused = () => {}
    }
    await world.until(() => workload.refusals > 0 || workload.bytes >= bytes, 60_000)
    workload.refused = () => {}
  }

  private async disturb(): Promise<void> {
    const { world, hosts, workload } = this
    const host = hosts[Math.floor(between(0, hosts.length))]
    const choice = Math.random()
    workload.isPaused = Math.random() < 0.5
    if (choice < 0.2 || (choice < 0.7 && hosts.length < 3)) await this.join()
    else if (choice < 0.4) this.end(host)
    else if (choice < 0.7) await this.leave(host)
    else if (choice < 0.8) await workload.remove(between(0.2, 0.8))
    else {
      const others = [...Array(world.nodes).keys()].filter((index) => index !== host.index)
      const heal = world.partition([[host.index], others])
      await world.sleep(between(1_000, 12_000))
      heal()
      await world.until(() => this.isConnected, 60_000)
    }
  }

  private get isConnected(): boolean {
    return this.hosts.every(({ cluster }) => {
      return this.hosts.every((other) => cluster.member(other.cluster.id)?.state === 'alive')
    })
  }

  private async join(limitBytes = between(MIN_LIMIT_BYTES, MAX_LIMIT_BYTES)): Promise<void> {
    this.hosts.push(await this.service.start(Math.floor(limitBytes)))
    await this.world.until(() => this.isConnected, 60_000)
  }

  private end(host: Depot): void {
    this.world.kill(host.index)
    for (const { name } of host.replicas) this.endedNames.add(name)
    this.hosts = this.hosts.filter((one) => one !== host)
    this.seenViews.clear()
    // The others may already have restarted the slots that a leaver has kept until the end.
    this.noteViews([host])
    this.noteViews(this.hosts)
  }

  private async leave(host: Depot): Promise<void> {
    const { world, workload } = this
    const others = this.hosts.filter((one) => one !== host)
    const roomOf = ({ cluster, limitBytes }: Depot): number => {
      return LAST_COPY_SHARE * limitBytes - cluster.memory.storedBytes
    }
    // The sizes are only certain while nothing is written or delivered.
    if (workload.isPaused) await world.sleep(1_000)
    const before = this.lastCopiesOf(host)
    const largest = Math.max(0, ...before.values())
    const isQuiet = workload.isPaused && sum(this.hosts.map(undeliveredOf)) === 0
    const room = sum(others.map((one) => Math.max(0, roomOf(one) - largest)))
    let latest = before
    const leaving = world.node(host.index).run(() => host.cluster.leave())
    while (!host.cluster.closed) {
      latest = new Map([...latest, ...this.lastCopiesOf(host)])
      await world.sleep(POLL_MS)
    }
    await leaving
    const earlier = new Set(this.orphaned)
    this.end(host)
    for (const [slot, bytes] of latest) {
      if (!this.orphaned.has(slot) || earlier.has(slot)) continue
      const hadRoom =
        (isQuiet && room > sum([...before.values()])) || others.some((one) => roomOf(one) > bytes)
      forbid(hadRoom, `a leave lost ${slot} (${bytes} bytes), although the other hosts had room`)
    }
  }

  /** Returns the bytes of each slot that has rows and no other running holder. */
  private lastCopiesOf({ replicas }: Depot): Map<string, number> {
    const entries = replicas.flatMap(({ view, rows, name }, type) => {
      return (view?.slots ?? []).flatMap(({ holders }, slot) => {
        const isLast = holders.every((one) => one === name || this.endedNames.has(one))
        return isLast && rows[slot].size > 0
          ? [[`${TYPES[type]} ${slot}`, rows[slot].bytes] as const]
          : []
      })
    })
    return new Map(entries)
  }

  private async watch(): Promise<void> {
    while (!this.isOver) {
      for (const { cluster, limitBytes } of this.hosts) {
        const { storedBytes } = cluster.memory
        const problem = `"${cluster.id}" stores ${storedBytes} bytes with a limit of ${limitBytes}`
        forbid(
          storedBytes > limitBytes / LIMIT_SHARE,
          `${problem}, and would have run out of memory`,
        )
      }
      this.noteViews(this.hosts)
      await this.world.sleep(POLL_MS)
    }
  }

  private noteViews(hosts: readonly Depot[]): void {
    for (const [type, name] of TYPES.entries()) {
      const view = latestView(hosts.map(({ replicas }) => replicas[type]))
      if (view === undefined || this.seenViews.has(view)) continue
      this.seenViews.add(view)
      view.slots.forEach(({ holders }, slot) => {
        if (holders.every((one) => this.endedNames.has(one))) this.orphaned.add(`${name} ${slot}`)
      })
    }
  }

  /** Adds enough room for everything, after which nothing may be missing. */
  private async recover(caller: Depot): Promise<void> {
    const { world, workload, service, orphaned } = this
    for (const host of this.hosts) checkAccount(host)
    await this.join(LARGE_LIMIT_BYTES)
    await this.join(LARGE_LIMIT_BYTES)
    await this.require('the backups have not returned', () => this.hasAllBackups)
    // A small host stays the limit of its slots, so an operator replaces it.
    for (const host of this.hosts.slice(0, -2)) await this.leave(host)
    await this.require('the messages have not been delivered', () => {
      return this.hasAllBackups && sum(this.hosts.map(undeliveredOf)) === 0
    })
    forbid((await workload.write()) !== 'acknowledged', 'the writes have not resumed')
    await world.sleep(1_000)
    const damage = await workload.findDamage((type: TypeName, key) => {
      const slot = `${type} ${caller.types[type].ring.slotOf(key)}`
      return orphaned.has(slot) && service.reportedLosses.has(slot)
    })
    forbid(
      damage !== undefined,
      `${damage}, and no loss of its slot was both possible and reported`,
    )
    for (const host of this.hosts) checkAccount(host)
  }

  private get hasAllBackups(): boolean {
    return TYPES.every((_, type) => {
      const view = latestView(this.hosts.map(({ replicas }) => replicas[type]))
      return view?.slots.every(({ holders }) => {
        return holders.filter((name) => !this.endedNames.has(name)).length >= 2
      })
    })
  }

  private async require(problem: string, holds: () => boolean): Promise<void> {
    for (const endsAt = this.world.now + 120_000; !holds(); await this.world.sleep(500))
      forbid(this.world.now > endsAt, problem)
  }
}

function latestView(replicas: readonly Replica[]): View | undefined {
  return replicas.map(({ view }) => view).toSorted((a, b) => (b?.number ?? 0) - (a?.number ?? 0))[0]
}

function dataOf({ replicas }: Depot): string[] {
  return replicas.flatMap(({ rows }) => {
    return rows.flatMap((slot) => slot.keys().map((key) => slot.get(key)?.data ?? ''))
  })
}

function undeliveredOf(host: Depot): number {
  return dataOf(host).filter((data) => data.includes('"outbox"')).length
}

/** The other checks rely on the account, so it must match the rows that the host really has. */
function checkAccount(host: Depot): void {
  const data = dataOf(host)
  const [charged, bytes] = [host.cluster.memory.storedBytes, sum(data.map(({ length }) => length))]
  forbid(
    charged < bytes || charged > bytes + 300 * data.length,
    `${charged} bytes are charged for ${bytes}`,
  )
}
