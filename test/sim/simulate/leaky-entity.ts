import { Entity, type Entities, type EntityStub, entities } from '../../../lib/entities/index.js'
import { type SimulatedNode, type SimulatedWorld, simulate } from '../../../sim/index.js'

function fail(): never {
  throw new Error('escaped')
}

/** The ways in which an error can escape from a running method. */
export const ESCAPES: Record<string, (node: SimulatedNode) => unknown> = {
  'a forgotten await': (node) => void node.sleep(1).then(fail),
  setTimeout: () => setTimeout(fail, 1),
  setImmediate: () => setImmediate(fail),
  'node.after': (node) => node.after(1, fail),
  'process.nextTick': () => process.nextTick(fail),
  queueMicrotask: () => queueMicrotask(fail),
  'an abort listener': () => AbortSignal.timeout(1).addEventListener('abort', fail),
}

const typesByNode = new WeakMap<SimulatedNode, Entities<Leaky>>()

/** An entity whose errors escape on node 1. Its next owner therefore survives a repeated call. */
export class Leaky extends Entity<SimulatedNode> {
  state = { count: 0 }

  async leak(how: string): Promise<void> {
    if (this.env.index !== 1) return
    this.state.count++
    ESCAPES[how](this.env)
    await this.env.sleep(50)
  }

  /** Calls another entity, which throws, and does not await the call. */
  forgetCall(isHandled: boolean): void {
    this.state.count++
    const called = typesByNode.get(this.env)!.get('other').refuse()
    if (isHandled) called.catch(() => {})
  }

  refuse(): void {
    fail()
  }

  throwLater(): void {
    setTimeout(fail, 50)
  }

  rejectTwice(): void {
    if (this.env.index !== 1) return
    for (const message of ['first', 'second']) void Promise.reject(new Error(message))
  }

  read(): number {
    return this.state.count
  }
}

/** Opens the type on three nodes. `call` makes a call from node 0 to an entity on node 1. */
export async function openLeaks(world: SimulatedWorld, containErrors: boolean) {
  const faults: string[][] = [[], [], []]
  const types = (await world.joinAll()).map((cluster, index) => {
    cluster.on('fault', ({ message }) => faults[index].push(message))
    const env = world.node(index)
    const options = { env, containErrors, store: env.store.entities, ring: { slots: 8 } }
    const type = env.run(() => entities(cluster, 'leaks', Leaky, options))
    typesByNode.set(env, type)
    return type
  })
  await world.until(() => types.every(({ ring }) => ring.owned.length >= 2), 10_000)
  let number = 0
  while (!types[1].ring.owns(`k${number}`)) number++
  const call = <T>(use: (stub: EntityStub<Leaky>) => T): T => {
    return world.node(0).run(() => use(types[0].get(`k${number}`)))
  }
  return { faults, call }
}

/** Lets an error escape from a turn on node 1, and returns what has become of the cluster. */
export function escapeFromTurn(how: string, containErrors: boolean) {
  return simulate({ nodes: 3, allow: ['failed-processes'] }, async (world) => {
    const { faults, call } = await openLeaks(world, containErrors)
    const outcome = await call((stub) => stub.leak(how)).catch(String)
    await world.sleep(100)
    const up = [0, 1, 2].map((index) => world.node(index).up)
    return { outcome, faults, up, count: await call((stub) => stub.read()), hash: world.trace.hash }
  })
}
