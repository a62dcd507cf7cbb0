import { hostname } from 'node:os'
import {
  type Endpoint,
  type ProfileName,
  type ProtocolOptions,
  type ProtocolOverrides,
  endpointOf,
  parseEndpoint,
  protocolOptions,
  splitEndpoint,
} from '../../core/index.js'
import { isLoopback } from '../../base/endpoint.js'
import { GyreError, badOption, OptionError } from '../../base/error.js'
import {
  type NamesOf,
  type OptionSpecs,
  checkOptionNames,
  resolveOptions,
} from '../../base/option-validation.js'
import { utf8Length } from '../../base/utf8.js'
import { type Logger, type Tracing, debugLogger, adaptConsole } from '../../runtime/index.js'
import {
  type Key,
  SigningIdentity,
  Keyring,
  ENCRYPTION_OVERHEAD_BYTES,
  type TrustedKeys,
  parseKey,
  KeyringFile,
  readKeyring,
  writeKeyring,
} from '../../encryption/index.js'
import { HeartbeatThread } from '../../heartbeat/index.js'
import { Networks, type Transport } from '../../transport/index.js'
import { type Discovery, type Seed, canBeStale, seedsOf } from '../../discovery/index.js'
import { TRAIT_NAMES, type Traits, encodeTraits } from '../members/traits.js'

/** Options of `joinCluster`. All are optional: without any, a cluster of one starts on loopback. */
export interface ClusterOptions {
  /**
   * This member's name: 1–128 bytes of UTF-8, unique in the cluster. Keep it across restarts to
   * keep the ring position.
   * @default `hostname:port`
   */
  readonly id?: string | undefined
  /**
   * The address to listen on, for datagrams and streams: `ip:port`, `[ipv6]:port`. Port 0: the
   * system chooses.
   * @default '127.0.0.1:0'
   */
  readonly bind?: string | undefined
  /**
   * The address that the others are told to use, where it differs from `bind` (NAT, containers,
   * binding to 0.0.0.0). A port of 0 stands for the bound port.
   * @default the bound address
   */
  readonly advertise?: string | undefined
  /**
   * Addresses of members to join through; one that answers is enough. Each is `host:port` (names are
   * resolved anew at each attempt), `file:PATH` (a file with one `host:port` a line, which is
   * watched), `srv:NAME` (DNS service records), `k8s:SERVICE:PORT` (Kubernetes), `mdns:NAME` (the
   * local network), or an object with `find()` (`Discovery`): see docs/guides/discovery.md. This member's own
   * address is skipped, so all members can have the same list.
   * @default []
   */
  readonly seeds?: readonly Seed[] | undefined
  /**
   * Path of a file in which this member keeps its incarnation and the addresses of other members.
   * After a restart it finds them again, even if its seeds are gone. The file is always replaced as a
   * whole; a damaged one is reported as a `fault` event, and ignored.
   * @default none
   */
  readonly snapshot?: string | undefined
  /**
   * The cluster's name, 1…128 bytes. Members of clusters with other names are ignored, so several
   * clusters can share a network.
   * @default 'gyre'
   */
  readonly cluster?: string | undefined
  /**
   * The set of protocol defaults: `local` for one machine, `lan`, `wan`.
   * @default 'lan'
   */
  readonly profile?: ProfileName | undefined
  /** Single protocol options that replace the profile's. */
  readonly protocol?: ProtocolOverrides | undefined
  /**
   * Any bytes that the other members should see of this one, such as a version or an HTTP address:
   * they find them in `Member.meta`. Together with the zone, host and roles of this member at most
   * 1,024 bytes.
   * @default empty
   */
  readonly meta?: Uint8Array | undefined
  /**
   * Zone that fails together with this member: a rack, a data centre. Replicas of a slot go to distinct
   * zones where there are enough. 1…128 bytes.
   * @default a zone that no other member shares
   */
  readonly zone?: string | undefined
  /**
   * The machine that this member runs on. Replicas of a slot go to distinct hosts where there are
   * enough. 1…128 bytes.
   * @default a host that no other member shares
   */
  readonly host?: string | undefined
  /**
   * This member's share of each ring, in proportion to the others': with 2 it gets about twice the
   * slots of a member with 1. Range 0…1,000,000; 0: it gets none, and hands off those that it has.
   * `Cluster.setTraits` changes it later.
   * @default 1
   */
  readonly weight?: number | undefined
  /**
   * This member's roles, of 1…128 bytes each. A ring with the option `role` gives slots only to
   * members that have that role.
   * @default []
   */
  readonly roles?: readonly string[] | undefined
  /**
   * `joinCluster` resolves once there are this many live members, this one included, and they know each
   * other. Range 1…100,000.
   * @default 1
   */
  readonly minMembers?: number | undefined
  /**
   * How long `joinCluster` waits for `minMembers`, in milliseconds, before it fails with
   * `SEED_UNREACHED`. Range 1…3,600,000.
   * @default 30,000
   */
  readonly joinTimeoutMs?: number | undefined
  /**
   * With `seeds`: rings take no slots while this member is alone, until this many milliseconds after its
   * start. So members that start together find each other first, and none owns everything for a moment.
   * Raise it if they start further apart. Range 0…3,600,000.
   * @default 5,000
   */
  readonly aloneMs?: number | undefined
  /**
   * The longest that `leave` takes to hand off slots, in milliseconds. It goes on as long as slots go,
   * each within its `drainMs`, so a normal leave ends much earlier. Give the process more time than this
   * before it is killed: Kubernetes' `terminationGracePeriodSeconds` is 30 by default. Range 0…3,600,000.
   * @default 25,000
   */
  readonly leaveMs?: number | undefined
  /**
   * Opens the transport that carries datagrams and streams, bound to the address `bind`. See
   * `openSwarm` of `gyre/hyperswarm`, for members behind NAT.
   * @default UDP and TCP
   */
  readonly transport?: ((bind: Endpoint) => Promise<Transport>) | undefined
  /**
   * The networks in which the other members are, such as `['10.0.0.0/8', 'fd00::/8']`: datagrams and streams
   * from other addresses are dropped.
   * @default all
   */
  readonly networks?: readonly string[] | undefined
  /**
   * Has a thread of its own answer the others' pings while this process' event loop is blocked: a handler
   * that computes for seconds then costs its callers time, but this member is not declared dead. It costs
   * about 10 MB of memory.
   * @default false: after a few seconds of a blocked event loop others take over its slots
   */
  readonly thread?: boolean | undefined
  /**
   * With `thread`: a process whose event loop is blocked for longer than this, in milliseconds, is declared
   * dead. Others take over its slots earlier: see the option `hangMs` of rings. Range 100…3,600,000.
   * @default 60,000
   */
  readonly hangMs?: number | undefined
  /** Aborts the join: `joinCluster` fails with `ABORTED`. Without effect once it has resolved. */
  readonly signal?: AbortSignal | undefined
  /**
   * The cluster's encryption keys, each 32 bytes or their base64 (`gyre keygen`). With them members
   * accept only traffic that is encrypted and authenticated with AES-256-GCM. This member encrypts
   * with the first key and accepts all of them, so that keys can be changed while the cluster runs
   * (`Cluster.keys`).
   * @default none: any process that can reach a member can join and accuse others
   */
  readonly keys?: string | Uint8Array | readonly (string | Uint8Array)[] | undefined
  /**
   * The path of a file in which this member keeps its encryption keys, so that it still has the present
   * ones after a restart, however often they were changed. `keys` is for the first start: once the file is
   * there, it alone counts. Only the process' own user may read it.
   * @default none: after a change of keys, `keys` has to be changed too
   */
  readonly keyring?: string | undefined
  /**
   * With `keys`, for a running cluster that is being given its first ones: `allow` has this member also talk
   * with members that have none yet, unencrypted. Until all refuse that, any process that can reach a member
   * can join. See docs/operations/operations.md.
   * @default 'refuse'
   */
  readonly unencrypted?: 'allow' | 'refuse' | undefined
  /**
   * This member's secret signing key: 32 bytes in base64 (`gyre keygen --identity`). With it, the
   * member signs its record with Ed25519, and believes only signed records of others. So only a
   * member itself can tell its address and metadata, and that it is alive or has left; others can
   * only accuse it. Either all members of a cluster have an identity, or none has.
   * @default none
   */
  readonly identity?: string | undefined
  /**
   * With `identity`: the public key of each member that may join, in base64, by id.
   * @default an id belongs to the key that was first seen with it
   */
  readonly trusted?: TrustedKeys | undefined
  /**
   * With `identity`: the public key of the operator, in base64 (`gyre keygen --identity`). With its
   * secret, members can be forgotten (`Cluster.forget`). All members should have the same.
   * @default none: members that are gone for good are forgotten after `tombstoneMs`
   */
  readonly operator?: string | undefined
  /**
   * Receives lines for operators: what has happened to members and slots, and what went wrong. The `console`
   * and pino's loggers fit.
   * @default warnings and errors go to `process.emitWarning`, all else to standard error with
   *   `NODE_DEBUG=gyre`
   */
  readonly logger?: Logger | undefined
  /**
   * Follows messages from member to member; `gyre/opentelemetry` has one.
   * @default none
   */
  readonly tracing?: Tracing | undefined
}

type JoinNumbers = 'minMembers' | 'joinTimeoutMs' | 'aloneMs' | 'leaveMs' | 'hangMs'

/** The numeric options of `joinCluster`: their ranges and defaults. */
export const JOIN_ROWS: OptionSpecs<JoinNumbers> = {
  minMembers: { range: [1, 100_000], whole: true, default: 1 },
  joinTimeoutMs: { range: [1, 3_600_000], whole: true, default: 30_000 },
  aloneMs: { range: [0, 3_600_000], whole: true, default: 5_000 },
  leaveMs: { range: [0, 3_600_000], whole: true, default: 25_000 },
  hangMs: { range: [100, 3_600_000], whole: true, default: 60_000 },
}

/** Options that are used as they were given. */
type GivenOptions = Pick<ClusterOptions, 'id' | 'snapshot' | 'transport' | 'signal' | 'tracing'>

/** The options after their check, with defaults in. */
export interface Settings extends GivenOptions, Readonly<Record<JoinNumbers, number>> {
  readonly bind: Endpoint
  readonly advertise: Endpoint | undefined
  readonly discovery: Discovery
  readonly hasSeeds: boolean
  /** Whether a seed may resolve to the address of a process that is gone. */
  readonly seedsCanBeStale: boolean
  readonly cluster: string
  readonly protocol: ProtocolOptions
  readonly traits: Traits
  /** Undefined: no thread answers for this one. */
  readonly deputy: HeartbeatThread | undefined
  readonly networks: Networks | undefined
  readonly logger: Logger
  readonly keyring: Keyring | undefined
  /** Whether it talks with members that have no keys, though it has some. */
  readonly isMixed: boolean
  readonly identity: SigningIdentity | undefined
}

const quiet: Logger = {
  ...debugLogger,
  warn: (_fields, message) => process.emitWarning(message, 'GyreWarning'),
  error: (_fields, message) => process.emitWarning(message, 'GyreWarning'),
}

/** The options of `joinCluster`. */
const JOIN_NAMES: NamesOf<ClusterOptions> = {
  ...JOIN_ROWS,
  ...TRAIT_NAMES,
  id: true,
  bind: true,
  advertise: true,
  seeds: true,
  snapshot: true,
  cluster: true,
  profile: true,
  protocol: true,
  transport: true,
  networks: true,
  thread: true,
  signal: true,
  keys: true,
  keyring: true,
  unencrypted: true,
  identity: true,
  trusted: true,
  operator: true,
  logger: true,
  tracing: true,
}

/** Checks options and fills in defaults. @throws GyreError `BAD_OPTION`, `BAD_ID`, `BAD_ENDPOINT` */
export function settingsOf(options: ClusterOptions): Settings {
  checkOptionNames(JOIN_NAMES, options)
  const { id, cluster = 'gyre', seeds = [], meta = new Uint8Array(0) } = options
  if (id !== undefined) checkId(id)
  if (typeof cluster !== 'string' || utf8Length(cluster) < 1 || utf8Length(cluster) > 128) {
    throw new OptionError(
      'cluster',
      `expected a name of 1…128 bytes, got ${JSON.stringify(cluster)}`,
    )
  }
  if (options.snapshot !== undefined && typeof options.snapshot !== 'string') {
    throw new OptionError('snapshot', `expected a path, got ${String(options.snapshot)}`)
  }
  if (options.transport !== undefined && typeof options.transport !== 'function') {
    throw badOption('transport: expected a function that opens a transport')
  }
  if (!Array.isArray(seeds))
    throw new OptionError('seeds', `expected a list of host:port, got ${String(seeds)}`)
  const { zone, host, weight = 1, roles = [] } = options
  const traits = { meta, zone, host, weight, roles, rings: [], speaks: 1 }
  encodeTraits(traits)
  const keyring = keyringOf(options)
  const protocol = protocolOptions(options.profile, options.protocol)
  const waiting = resolveOptions(JOIN_ROWS, options)
  return {
    id,
    bind: parseEndpoint(options.bind ?? '127.0.0.1:0'),
    advertise: options.advertise === undefined ? undefined : parseEndpoint(options.advertise),
    discovery: seedsOf(seeds),
    hasSeeds: seeds.length > 0,
    seedsCanBeStale: seeds.some(canBeStale),
    snapshot: options.snapshot,
    cluster,
    // The seal must fit into a datagram too.
    protocol: keyring
      ? { ...protocol, mtuBytes: protocol.mtuBytes - ENCRYPTION_OVERHEAD_BYTES }
      : protocol,
    traits,
    ...waiting,
    transport: options.transport,
    networks: options.networks && new Networks(options.networks),
    deputy: options.thread ? new HeartbeatThread(waiting.hangMs) : undefined,
    signal: options.signal,
    logger: adaptConsole(options.logger ?? quiet),
    tracing: options.tracing,
    keyring,
    isMixed: isMixed(options),
    identity: identityOf(options),
  }
}

function isMixed({ unencrypted = 'refuse', keys, keyring }: ClusterOptions): boolean {
  if (unencrypted !== 'allow' && unencrypted !== 'refuse') {
    throw new OptionError('unencrypted', `expected allow or refuse, got ${String(unencrypted)}`)
  }
  const isAllowed = unencrypted === 'allow'
  if (isAllowed && keys === undefined && keyring === undefined) {
    throw new OptionError(
      'unencrypted',
      'also requires encryption keys (the keys option, or --key-file)',
    )
  }
  return isAllowed
}

function identityOf(options: ClusterOptions): SigningIdentity | undefined {
  const { identity, trusted, operator } = options
  if (identity !== undefined) return new SigningIdentity({ secret: identity, trusted, operator })
  if (trusted !== undefined) throw badOption('trusted: expected identity too')
  if (operator !== undefined) throw badOption('operator: expected identity too')
  return undefined
}

function keyringOf({ keys: given, keyring: path }: ClusterOptions): Keyring | undefined {
  const keys = given === undefined ? undefined : keysOf(given)
  if (path === undefined) return keys && new Keyring(keys)
  if (typeof path !== 'string')
    throw new OptionError('keyring', `expected a path, got ${String(path)}`)
  const kept = readKeyring(path)
  const held = kept ?? keys
  if (held === undefined)
    throw new OptionError(
      'keyring',
      `${path} does not exist yet, so the first start needs keys (the keys option, or --key-file)`,
    )
  if (kept === undefined) writeKeyring(path, held)
  const keyring = new Keyring(held)
  const file = new KeyringFile({ persisted: held }, { path })
  keyring.persist = (all) => file.persist(all)
  return keyring
}

function keysOf(given: NonNullable<ClusterOptions['keys']>): Key[] {
  const keys = typeof given === 'string' || given instanceof Uint8Array ? [given] : given
  if (!Array.isArray(keys) || keys.length === 0)
    throw new OptionError('keys', 'expected at least one key')
  return keys.map((key: string | Uint8Array) => parseKey(key))
}

/**
 * The address that other members are told to use: `advertise`, or the bound one.
 * @throws GyreError `BAD_OPTION` if it stands for all addresses (0.0.0.0, ::), since others cannot
 *   reach that
 */
export function advertised(settings: Settings, bound: Endpoint): Endpoint {
  const { ip, port } = splitEndpoint(settings.advertise ?? bound)
  if (ip === '0.0.0.0' || ip === '::') {
    throw new OptionError('advertise', `expected an address that others can reach, got ${ip}`)
  }
  return endpointOf(ip, port === 0 ? splitEndpoint(bound).port : port)
}

/** The id that a member has if none is given. */
export function defaultId(endpoint: Endpoint): string {
  return `${hostname()}:${splitEndpoint(endpoint).port}`
}

/**
 * Whether a process without a key can join over the network, at the address that a member is bound to. A
 * transport of the user's own may have other means against that.
 */
export function isOpen(settings: Settings, bound: Endpoint): boolean {
  const { keyring, isMixed: mixes, transport } = settings
  return !isLoopback(bound) && (mixes || (keyring === undefined && transport === undefined))
}

function checkId(id: unknown): void {
  const length = typeof id === 'string' ? utf8Length(id) : -1
  if (length >= 1 && length <= 128) return
  const got = typeof id === 'string' && length > 0 ? `${length} bytes` : JSON.stringify(id)
  throw new GyreError('BAD_ID', `expected an id of 1…128 bytes of UTF-8, got ${got}`)
}
