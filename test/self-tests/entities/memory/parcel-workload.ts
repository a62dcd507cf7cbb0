import type { GyreError } from '../../../../lib/base/error.js'
import { forbid } from '../../../../sim/histories/forbid.js'
import type { SimulatedWorld } from '../../../../sim/simulate/world/simulated-world.js'
import type { Depot, TypeName } from './parcel-service.js'

const WRITERS = 4
const [MIN_LENGTH, MAX_LENGTH] = [2_000, 12_000]
const [PAUSE_MS, PAUSE_AFTER_ERROR_MS] = [20, 400]
const POSTED_SHARE = 0.4

/** The only write to one key. A posted write reaches the letter with that key through a message. */
interface Write {
  readonly key: string
  readonly length: number
  readonly isPosted: boolean
  outcome: 'unknown' | 'acknowledged' | 'refused' | 'removed'
}

/** Creates entities for as long as the store accepts them, and later verifies each of them. */
export class ParcelWorkload {
  refusals = 0
  isPaused = false
  /** Called for each `BUSY`, while its cause must still be visible. */
  refused: () => void = () => {}
  private readonly world: SimulatedWorld
  private readonly caller: Depot
  private readonly writes: Write[] = []
  private isStopped = false

  constructor(world: SimulatedWorld, caller: Depot) {
    this.world = world
    this.caller = caller
  }

  get bytes(): number {
    return this.writes.reduce((sum, one) => sum + (one.outcome === 'refused' ? 0 : one.length), 0)
  }

  /** Returns a function that stops the writers, and waits for their calls. */
  start(): () => Promise<unknown> {
    const writers = Array.from({ length: WRITERS }, async () => {
      while (!this.isStopped) {
        const isSlow = this.isPaused || (await this.write()) !== 'acknowledged'
        await this.world.sleep(isSlow ? PAUSE_AFTER_ERROR_MS : PAUSE_MS)
      }
    })
    for (const writer of writers) writer.catch((error: unknown) => this.world.fail(error))
    return () => ((this.isStopped = true), Promise.all(writers))
  }

  async write(): Promise<Write['outcome']> {
    const length = Math.floor(MIN_LENGTH + Math.random() * (MAX_LENGTH - MIN_LENGTH))
    const isPosted = Math.random() < POSTED_SHARE
    const write: Write = { key: `k${this.writes.length}`, length, isPosted, outcome: 'unknown' }
    this.writes.push(write)
    try {
      await this.stub('parcels', write.key, isPosted ? 'post' : 'put', length)
      write.outcome = 'acknowledged'
    } catch (error) {
      const { code, message } = error as GyreError
      // A call that meets two faults in a row loses two owners, and is not retried.
      if (code === 'DEADLINE' || code === 'CALL_LOST') return write.outcome
      forbid(code !== 'BUSY', `a write failed with ${code}: ${message}`)
      write.outcome = 'refused'
      this.refusals++
      this.refused()
    }
    return write.outcome
  }

  /** Deletes a share of the parcels. A full store must not refuse that. */
  async remove(share: number): Promise<void> {
    const chosen = this.writes.filter(({ outcome, isPosted }) => {
      return outcome === 'acknowledged' && !isPosted && Math.random() < share
    })
    const removals = chosen.map(async (write) => {
      write.outcome = 'unknown'
      const error = await this.stub('parcels', write.key, 'remove').catch((one: GyreError) => one)
      forbid((error as GyreError)?.code === 'BUSY', 'a deletion was refused')
      if (error === undefined) write.outcome = 'removed'
    })
    await Promise.all(removals)
  }

  /** Describes an entity that differs from its write, although no slot that it depends on was lost. */
  async findDamage(isLost: (type: TypeName, key: string) => boolean): Promise<string | undefined> {
    const checks = this.writes.map(async ({ key, length, isPosted, outcome }) => {
      const type = isPosted ? 'letters' : 'parcels'
      const found = await this.stub(type, key, 'size')
      const mayBeMissing = outcome !== 'acknowledged' || isLost('parcels', key) || isLost(type, key)
      const mayExist = outcome === 'acknowledged' || outcome === 'unknown'
      if (found === 0 ? mayBeMissing : found === length && mayExist) return undefined
      return `${type} "${key}" has ${found} characters after a write of ${length} that was ${outcome}`
    })
    return (await Promise.all(checks)).find(Boolean)
  }

  private stub(
    type: TypeName,
    key: string,
    method: 'put' | 'post' | 'size' | 'remove',
    length = 0,
  ): Promise<unknown> {
    const { index, types } = this.caller
    return this.world.node(index).run(() => types[type].get(key)[method](length))
  }
}
