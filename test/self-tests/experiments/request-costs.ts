import { simulate } from '../../../sim/simulate/simulate.js'
import type { SimulatedWorld } from '../../../sim/simulate/world/simulated-world.js'
import * as E from './experiment.js'

const REQUESTS_PER_SECOND = 10
const WARM_UP_MS = 30_000

/**
 * Measures what a fault of node 0 costs the users of a ring, while the other hosts send idempotent
 * requests. `inject` starts the fault. At most `maxFailed` of that node's requests may fail, as a share.
 */
export function measureRequestCosts(
  { hosts, seconds }: E.Parameters,
  seed: number,
  limits: { readonly maxFailed: number; readonly maxMovesPerSlot: number },
  inject: (world: SimulatedWorld) => unknown,
): Promise<E.Row[]> {
  const limitMs = 2 * WARM_UP_MS + 1_000 * seconds
  return simulate({ nodes: hosts, seed, limitMs, checks: false }, async (world) => {
    const rings = (await world.joinAll()).map((cluster) => {
      const ring = cluster.on('fault', () => {}).ring('work', { slots: 256 })
      ring.handle('echo', ({ body }) => body, { idempotent: true })
      return ring
    })
    await world.sleep(WARM_UP_MS)
    const [{ owned }, ...healthy] = rings
    let [moves, failed] = [0, 0]
    const countMoves = ({ slots }: { slots: readonly number[] }): number => (moves += slots.length)
    const countFailure = (): number => failed++
    for (const ring of healthy) ring.on('acquire', countMoves)
    void inject(world)
    const requests = []
    for (let index = 0; index < seconds * REQUESTS_PER_SECOND; index++) {
      const ring = healthy[index % healthy.length]
      requests.push(ring.forward('echo', `key-${index}`, Uint8Array.of(1)).catch(countFailure))
      await world.sleep(1_000 / REQUESTS_PER_SECOND)
    }
    await Promise.all(requests)
    const ring = `a ring of ${hosts} hosts`
    const maxFailed = (limits.maxFailed * requests.length) / hosts
    return [
      E.atMost(`${ring}: failed requests, of ${requests.length}`, maxFailed, failed),
      E.atMost(
        `${ring}: slots moved to healthy hosts`,
        limits.maxMovesPerSlot * owned.length,
        moves,
      ),
    ]
  })
}
