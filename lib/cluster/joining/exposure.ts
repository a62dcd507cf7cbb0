import { type Endpoint, isLoopback } from '../../base/endpoint.js'
import { OptionError } from '../../base/error.js'
import type { Transport } from '../../network/transport/index.js'
import type { Settings } from './cluster-options.js'

const RISK = 'join the cluster, read its data and take over its work'

/**
 * Describes how other hosts can reach a member, or returns undefined if they cannot. A member on
 * loopback that advertises another address is behind a proxy or a forwarded port.
 */
export function exposureOf(bound: Transport, advertised?: Endpoint): string | undefined {
  if (bound.isSwarm) return 'is in a swarm'
  if (!isLoopback(bound.endpoint)) return `listens on ${bound.endpoint}`
  return advertised === undefined || isLoopback(advertised) ? undefined : `advertises ${advertised}`
}

/** @throws GyreError `BAD_OPTION` if an exposed member has no keys, and does not accept that risk */
export function rejectWithoutKeys(settings: Settings, exposure: string | undefined): void {
  if (exposure === undefined || settings.keyring !== undefined || settings.allowsUnencrypted) return
  throw new OptionError(
    'keys',
    `an encryption key is required, because this member ${exposure}, where any process could ${RISK};` +
      " create a key with 'npx gyre keygen cluster.key' and give it to every member, or set" +
      " unencrypted: 'allow' (--unencrypted allow) if you trust every host that can reach this member",
  )
}

/** Returns the warning for a member that has keys, but also accepts members that have none. */
export function describeMixedMode(exposure: string): string {
  return (
    `this member ${exposure} and is open to the network, so any process can ${RISK}; once` +
    " 'gyre keys list' shows that every member has a key, restart each member without the" +
    ' unencrypted option (--unencrypted)'
  )
}
