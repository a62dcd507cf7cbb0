import { GyreError } from '../../base/error.js'
import type { Hyperswarm } from './peer-connection.js'

/** Creates an error that explains why the topic lookup did not lead to any peer connections. */
export function noPeersError({ peers, dht }: Pick<Hyperswarm, 'peers' | 'dht'>): GyreError {
  const error = (cause: string): GyreError =>
    new GyreError('SEED_UNRESOLVED', `hyperswarm: ${cause}`)
  if (peers.size > 0) {
    const advice = 'if this persists, check the NATs between the members or set relayThrough'
    return error(`peers are announced under the topic, but none is connected; ${advice}`)
  }
  if (dht.toArray().length === 0) {
    return error(
      'the DHT is not responding; check its bootstrap nodes, and make sure that outbound UDP is allowed',
    )
  }
  return error('no peers are announced under the topic')
}
