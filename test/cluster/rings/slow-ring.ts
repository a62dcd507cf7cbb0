import { simulate } from '../../../sim/index.js'
import { keysOf } from './requests.js'
import { optionsOf, query } from './slow-code.js'

export const SLOWEST_MS = 20_000

/**
 * Plays a scene on members whose ring "reports" has the route "work", which takes the time in its body.
 * `setUp` runs on each member, and its results are passed to the scene as `parts`.
 */
export function withSlowRing(
  { nodes = 2, mode = 'available', join = {}, options = {}, setUp = () => {} }: any,
  scene,
) {
  return simulate({ nodes, seed: 1, limitMs: 1e6 }, async (world) => {
    const [warnings, faults, parts] = [[], [], []]
    const warn = ({ event }, message) => event === 'timing' && warnings.push(message)
    const logger = { debug() {}, info() {}, warn, error() {} }
    const clusters = await world.joinAll({
      keys: Buffer.alloc(32, 7).toString('base64'),
      logger,
      ...join,
    })
    const rings = clusters.map((cluster, index) => {
      const node = world.node(index)
      return node.run(() => {
        cluster.on('fault', ({ message }) => void faults.push(message))
        const ring = cluster.ring('reports', {
          slots: 16,
          slowestMs: SLOWEST_MS,
          ...optionsOf(mode, node),
          ...options,
        })
        ring.route('work').handle(({ body, signal }) => query(body, signal))
        parts.push(setUp(ring, cluster))
        return ring
      })
    })
    await world.sleep(15_000)
    const keyOf = (index) => keysOf(rings[index], `node-${index}`, 1)[0]
    const send = (from, key, ms, limits?) =>
      world.node(from).run(() => rings[from].route('work').forward(key, ms, limits))
    await scene({ world, clusters, rings, parts, keyOf, send, warnings, faults })
  })
}
