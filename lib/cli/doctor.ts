import { statSync } from 'node:fs'
import { isLoopback, splitEndpoint, type Endpoint } from '../base/endpoint.js'
import { errorMessage, type GyreError } from '../base/error.js'
import { printable, shellQuote } from '../base/printable.js'
import { permissiveMode } from '../base/file-mode.js'
import {
  AddressChooser,
  askDialBack,
  askPing,
  askStatus,
  type ClusterStatus,
  type OutsideOptions,
  parseAddressOption,
} from '../cluster/index.js'
import { ownAddresses, systemRuntime } from '../runtime/index.js'
import { type Discovery, seedsOf, withDefaultPort } from '../membership/discovery/index.js'
import { parseFlags, type Terminal } from '../terminal/index.js'
import { bindUdp } from '../network/transport/index.js'
import { messageWithFlag, withHost } from './flags/flag-errors.js'
import { UNAUTHENTICATED_WARNING, outsideOptions } from './flags/key-files.js'

export const DOCTOR_HELP = `gyre doctor — diagnose why a member cannot join or is declared faulty

Checks the key file, ports, seeds and clocks. Run it on the affected member's host, either before
the member starts or while it is running.

  --seed SEED           Seed to check, in any format that 'gyre agent' accepts. Can be repeated.
  --bind HOST:PORT      Address that the local member listens on, or will listen on, in any format
                        that 'gyre agent' accepts.
  --key-file FILE       File with the cluster's encryption keys, one per line, if the cluster is
                        encrypted.
  --cluster NAME        Name of the cluster (default: gyre).

The exit code is 1 if a check fails.`

const FLAGS = {
  seed: { type: 'string', multiple: true },
  bind: { type: 'string' },
  'key-file': { type: 'string' },
  cluster: { type: 'string' },
} as const

/** Maximum number of members that are checked. */
const MAX_CHECKED_MEMBERS = 16
/** Datagram sizes to test: the default `mtuBytes`, and a size that every network delivers. */
const [LONG, SHORT] = [1_400, 500]
/**
 * `gyre doctor` reports any clock skew above this limit. The limit is only advisory, because
 * members tolerate up to a day of skew before they reject each other's messages.
 */
const MAX_CLOCK_SKEW_MS = 60_000

/** A problem and, optionally, how to fix it. */
type Finding = readonly [wrong: string, help?: string]

/** Prints the result of each check, and tracks whether all checks have passed. */
class DoctorReport {
  hasPassed = true
  private readonly terminal: Terminal

  constructor(terminal: Terminal) {
    this.terminal = terminal
  }

  pass(what: string): void {
    this.terminal.out(printable(`ok     ${what}`))
  }

  /** Prints a warning that does not count as a failure. */
  note(what: string): void {
    this.terminal.out(printable(`note   ${what}`))
  }

  fail([what, help]: Finding): void {
    this.hasPassed = false
    this.terminal.out(printable(`FAIL   ${what}`))
    if (help !== undefined) this.terminal.out(printable(`       ${help}`))
  }
}

/** Runs `gyre doctor` and resolves with the exit code. */
export async function doctor(args: readonly string[], terminal: Terminal): Promise<number> {
  const values = parseFlags(args, FLAGS)
  const report = new DoctorReport(terminal)
  const file = values['key-file']
  const options = outsideOptions(values)
  if (file !== undefined) checkMode(file, report)
  const discovery = seedsOf((values.seed ?? []).map(withDefaultPort))
  const bind =
    values.bind === undefined ? undefined : await chooseAddress(values.bind, discovery, report)
  if (bind !== undefined) await checkPort(bind, report)
  const { endpoints, failures } = await discovery.find()
  for (const { message } of failures) {
    report.fail([message, 'check the seed and its DNS server or discovery service'])
  }
  let isTried = false
  for (const endpoint of endpoints.slice(0, MAX_CHECKED_MEMBERS)) {
    const status = await checkMember(endpoint, options, report)
    if (status && !isTried) await checkReached(endpoint, status, bind, options, report)
    isTried ||= status !== undefined
  }
  if (endpoints.length === 0) {
    report.fail(['could not find the address of any other member', 'specify a seed with --seed'])
  }
  return report.hasPassed ? 0 : 1
}

function checkMode(file: string, report: DoctorReport): void {
  const mode = permissiveMode(statSync(file), process.platform)
  if (mode === undefined) report.pass(`${file} is not world-readable`)
  else report.fail([`${file} is world-readable (mode ${mode})`, `run: chmod 600 ${file}`])
}

/** Returns the address on which a member would listen, or undefined if it could not choose one. */
async function chooseAddress(
  text: string,
  discovery: Discovery,
  report: DoctorReport,
): Promise<Endpoint | undefined> {
  const bind = parseAddressOption('bind', withHost(text))
  const once = { bind, discovery, hasSeeds: true, seedsCanBeStale: false, joinTimeoutMs: 0 }
  try {
    return await new AddressChooser(once, systemRuntime).toBind()
  } catch (error) {
    report.fail([messageWithFlag(error as GyreError)])
    return undefined
  }
}

async function checkPort(bind: Endpoint, report: DoctorReport): Promise<void> {
  try {
    await (await bindUdp(bind)).close()
    report.pass(`${bind} is available for UDP and TCP`)
  } catch (error) {
    const { code } = (error as GyreError).cause as NodeJS.ErrnoException
    if (code === 'EADDRINUSE')
      return report.pass(`${bind} is in use, which is expected if the member is already running`)
    report.fail([
      errorMessage(error),
      "choose one of this machine's addresses and a port above 1023",
    ])
  }
}

async function checkMember(
  at: Endpoint,
  options: OutsideOptions,
  report: DoctorReport,
): Promise<ClusterStatus | undefined> {
  const status = await askStatus(at, options).catch((error: GyreError) => error)
  if (status instanceof Error) {
    report.fail(adviceFor(at, status, options))
    return undefined
  }
  const { id, cluster, members, timeMs, open } = status
  if (cluster !== options.cluster) {
    report.fail([
      `${at} belongs to a different cluster named "${cluster}"`,
      `to join that cluster, pass --cluster ${shellQuote(cluster)}`,
    ])
    return undefined
  }
  const live = members.filter(({ state }) => state === 'alive').length
  report.pass(`${at} is member "${id}" (live members: ${live})`)
  if (open) report.note(`${id} is open to the network: ${UNAUTHENTICATED_WARNING}`)
  const apartMs = Math.abs(timeMs - Date.now())
  if (apartMs > MAX_CLOCK_SKEW_MS) {
    const apart = `the clocks of "${id}" and this host differ by ${Math.round(apartMs / 1_000)} s`
    report.fail([
      apart,
      'synchronise the clocks with NTP; a member whose clock is off by a day cannot join',
    ])
  }
  await checkDatagrams(at, id, options, report)
  return status
}

async function checkDatagrams(
  at: Endpoint,
  id: string,
  options: OutsideOptions,
  report: DoctorReport,
): Promise<void> {
  const tripMs = await askPing(at, options, id, LONG)
  if (tripMs !== undefined) return report.pass(`${at} responds over UDP in ${tripMs.toFixed(1)} ms`)
  const isShort = (await askPing(at, options, id, SHORT)) !== undefined
  report.fail(
    isShort
      ? [
          `datagrams of ${LONG} bytes do not reach ${at}, but smaller ones do`,
          'lower the protocol.mtuBytes option to a datagram size that the network can deliver',
        ]
      : [`${at} is not responding over UDP`, 'allow UDP traffic on that port in both directions'],
  )
}

/**
 * Checks whether other members can reach this host. If a member is already running on this host,
 * the check uses that member's network diagnosis. Otherwise, the seed is asked to connect back to
 * the `--bind` port.
 */
async function checkReached(
  at: Endpoint,
  { id: asked, members }: ClusterStatus,
  bind: Endpoint | undefined,
  options: OutsideOptions,
  report: DoctorReport,
): Promise<void> {
  const ips = ownAddresses()
  const here = members.filter(({ state, endpoint }) => {
    const { ip } = splitEndpoint(endpoint)
    return state === 'alive' && (ips.includes(ip) || ip === '::1' || ip.startsWith('127.'))
  })
  for (const { id, endpoint } of here.slice(0, MAX_CHECKED_MEMBERS)) {
    const status = await askStatus(endpoint, options).catch(() => undefined)
    const faults = status?.faults.filter(({ member }) => member === id) ?? []
    for (const { sentence } of faults) report.fail([`${id}: ${sentence}`])
    if (status?.reached && faults.length === 0)
      report.pass(`other members can reach ${id} at ${endpoint}`)
  }
  if (here.length > 0 || bind === undefined) return
  const { port } = splitEndpoint(bind)
  const reached = port && (await askDialBack(at, options, bind).catch(() => undefined))
  if (!reached) return
  for (const [isOpen, kind] of [
    [reached.datagrams, 'UDP'],
    [reached.streams, 'TCP'],
  ] as const) {
    if (isOpen) report.pass(`${asked} can reach port ${port} of this host over ${kind}`)
    else
      report.fail([
        `${asked} cannot reach port ${port} of this host over ${kind}`,
        `allow inbound ${kind} traffic on port ${port}`,
      ])
  }
}

/**
 * macOS can block an application's access to the local network (see Apple's technical note TN3179).
 */
const LOCAL_NETWORK =
  'on macOS, also allow this terminal under System Settings > Privacy & Security > Local Network'

function adviceFor(at: Endpoint, error: GyreError, { cluster }: OutsideOptions): Finding {
  if (error.code !== 'SEED_UNREACHED') {
    return [
      errorMessage(error),
      `check that --cluster (currently "${cluster}") and --key-file match the member's settings`,
    ]
  }
  const help = 'start the member, or allow TCP traffic on its port'
  const mayBeForbidden = process.platform === 'darwin' && !isLoopback(at)
  return [`${at} is not responding over TCP`, mayBeForbidden ? `${help}; ${LOCAL_NETWORK}` : help]
}
