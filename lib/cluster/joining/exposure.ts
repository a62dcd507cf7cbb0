import { type Endpoint, endpointOf, isLoopback } from '../../base/endpoint.js'
import { OptionError } from '../../base/error.js'
import type { Transport } from '../../network/transport/index.js'
import type { AddressOption } from './address-option.js'
import { type ClusterOptions, type Settings, resolveSettings } from './cluster-options.js'

/** The host names and interfaces that stand for loopback on every machine. */
const LOOPBACK_NAME = /^(lo0?|(.*\.)?localhost|ip6-loopback|ip6-localhost|Loopback .*|::1\/128)$/i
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
  const hasKeys = settings.keyring !== undefined && !settings.usesUserKey
  if (exposure === undefined || hasKeys || settings.allowsUnencrypted) return
  throw new OptionError(
    'keys',
    `an encryption key is required, because this member ${exposure}, where any process could ${RISK};` +
      " create a key with 'npx gyre keygen cluster.key' and give it to every member as" +
      " keys: readFileSync('cluster.key') (--key-file cluster.key), or set" +
      " unencrypted: 'allow' (--unencrypted allow) if you trust every host that can reach this member",
  )
}

/**
 * Rejects the options with which a real member would not start. The simulator calls this function before
 * it replaces the addresses. It cannot resolve names, so it assumes that other names are network addresses.
 *
 * @throws GyreError `BAD_OPTION`, `BAD_ID`, `BAD_ENDPOINT`
 */
export function checkRealOptions(options: ClusterOptions): void {
  const settings = resolveSettings(options)
  settings.discovery.lookupControl?.abort()
  rejectWithoutKeys(settings, exposureAt('listens on', settings.bind))
  rejectWithoutKeys(settings, exposureAt('advertises', settings.advertise))
}

function exposureAt(verb: string, address: AddressOption | undefined): string | undefined {
  if (address === undefined || LOOPBACK_NAME.test(address.host)) return undefined
  const { kind, host, port } = address
  const endpoint = kind === 'ip' ? endpointOf(host, port) : `${host}:${port}`
  return isLoopback(endpoint) ? undefined : `${verb} ${endpoint}`
}

/** Returns the warning for a member that has keys, but also accepts members that have none. */
export function describeMixedMode(exposure: string): string {
  return (
    `this member ${exposure} and is open to the network, so any process can ${RISK}; once` +
    " 'gyre keys list' shows that every member has a key, restart each member without the" +
    ' unencrypted option (--unencrypted)'
  )
}
