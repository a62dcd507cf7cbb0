import { singleFlight } from '../../base/single-flight.js'
import type { ClusterRing } from '../../index.js'

interface Responses<T> {
  readonly members: readonly (T & { readonly member: string })[]
  /** The members that have not responded in time, or that run a release without this request. */
  readonly silent: readonly string[]
}

/**
 * Serves `measure` to other members, and returns a function that collects it from all members.
 * Concurrent collections share one round of requests.
 */
export function collector<T>(
  ring: ClusterRing,
  topic: string,
  measure: () => T,
  requestOthers?: () => Promise<Uint8Array[]>,
): () => Promise<Responses<T>> {
  const { peers } = ring
  const respond = (): Uint8Array => {
    return Buffer.from(JSON.stringify({ member: peers.self.id, ...measure() }))
  }
  const collect = async (): Promise<Responses<T>> => {
    const ids = peers.members.map(({ id }) => id)
    const [hosts, others = []] = await Promise.all([
      peers.requestAll(topic, new Uint8Array(0)),
      requestOthers?.(),
    ])
    const bodies = [respond(), ...hosts, ...others]
    const members = bodies.map((body) => JSON.parse(String(Buffer.from(body))))
    const responded = new Set(members.map(({ member }) => member))
    return { members, silent: ids.filter((id) => !responded.has(id)) }
  }
  ring.once('closed', peers.handle(topic, respond))
  return singleFlight(collect)
}
