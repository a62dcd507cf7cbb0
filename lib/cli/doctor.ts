import { statSync } from 'node:fs'
import { isLoopback, splitEndpoint, type Endpoint } from '../base/endpoint.js'
import { errorMessage, type GyreError } from '../base/error.js'
import { printable, shellQuote } from '../base/printable.js'
import { permissiveMode } from '../base/utf8.js'
import {
  askDialBack,
  askPing,
  askStatus,
  type ClusterStatus,
  type OutsideOptions,
} from '../cluster/index.js'
import { ownAddresses } from '../runtime/index.js'
import { seedsOf, withDefaultPort } from '../discovery/index.js'
import { parseFlags, type Terminal } from '../terminal/index.js'
import { bindUdp } from '../transport/index.js'
import { parseEndpointFlag } from './flag-errors.js'
import { UNAUTHENTICATED_WARNING, outsideOptions } from './key-files.js'

export const DOCTOR_HELP = `gyre doctor — find out why a member does not join, or is called dead

  --seed SEED           as for gyre agent; may be given several times
  --bind IP:PORT        where a member here is to listen
  --key-file FILE       the cluster's keys, one a line, if it has any
  --cluster NAME        the cluster's name (default gyre)

Run it on the host of the member, before or while it runs. Exit code: 1 if something is wrong.`

const FLAGS = {
  seed: { type: 'string', multiple: true },
  bind: { type: 'string' },
  'key-file': { type: 'string' },
  cluster: { type: 'string' },
} as const

/** Members that are looked at. */
const MAX_CHECKED_MEMBERS = 16
/** The default of `mtuBytes`, and a length that every network carries. */
const [LONG, SHORT] = [1_400, 500]
/** Clocks that differ by more are worth a word; members refuse each other only from a day on. */
const MAX_CLOCK_SKEW_MS = 60_000

/** A fault, and what to do about it. */
type Finding = readonly [wrong: string, help?: string]

/** Says what is well and what is wrong. */
class DoctorReport {
  hasPassed = true
  private readonly terminal: Terminal

  constructor(terminal: Terminal) {
    this.terminal = terminal
  }

  pass(what: string): void {
    this.terminal.out(printable(`ok     ${what}`))
  }

  /** Notes what works, and yet is worth a thought. */
  note(what: string): void {
    this.terminal.out(printable(`note   ${what}`))
  }

  fail([what, help]: Finding): void {
    this.hasPassed = false
    this.terminal.out(printable(`WRONG  ${what}`))
    if (help !== undefined) this.terminal.out(printable(`       ${help}`))
  }
}

/** `gyre doctor`. Resolves with the exit code. */
export async function doctor(args: readonly string[], terminal: Terminal): Promise<number> {
  const values = parseFlags(args, FLAGS)
  const report = new DoctorReport(terminal)
  const file = values['key-file']
  const options = outsideOptions(values)
  if (file !== undefined) checkMode(file, report)
  const bind = values.bind === undefined ? undefined : parseEndpointFlag('bind', values.bind)
  if (bind !== undefined) await checkPort(bind, report)
  const { endpoints, failures } = await seedsOf((values.seed ?? []).map(withDefaultPort)).find()
  for (const { message } of failures) {
    report.fail([message, 'correct the seed, or the service that knows it'])
  }
  let isTried = false
  for (const endpoint of endpoints.slice(0, MAX_CHECKED_MEMBERS)) {
    const status = await checkMember(endpoint, options, report)
    if (status && !isTried) await checkReached(endpoint, status, bind, options, report)
    isTried ||= status !== undefined
  }
  if (endpoints.length === 0) {
    report.fail(['there is no address of another member', 'give one with --seed'])
  }
  return report.hasPassed ? 0 : 1
}

function checkMode(file: string, report: DoctorReport): void {
  const mode = permissiveMode(statSync(file), process.platform)
  if (mode === undefined) report.pass(`${file} is not readable for all`)
  else report.fail([`all users can read ${file} (mode ${mode})`, `chmod 600 ${file}`])
}

async function checkPort(bind: Endpoint, report: DoctorReport): Promise<void> {
  try {
    await (await bindUdp(bind)).close()
    report.pass(`${bind} is free, for UDP and TCP`)
  } catch (error) {
    const { code } = (error as GyreError).cause as NodeJS.ErrnoException
    if (code === 'EADDRINUSE')
      return report.pass(`${bind} is in use: by the member, if it runs already`)
    report.fail([
      errorMessage(error),
      'choose an address of this machine, and another port above 1,023',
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
      `${at} belongs to the cluster ${cluster}`,
      `give --cluster ${shellQuote(cluster)}`,
    ])
    return undefined
  }
  const live = members.filter(({ state }) => state === 'alive').length
  report.pass(`${at} is ${id}; live members: ${live}`)
  if (open) report.note(`${id} is open to the network: ${UNAUTHENTICATED_WARNING}`)
  const apartMs = Math.abs(timeMs - Date.now())
  if (apartMs > MAX_CLOCK_SKEW_MS) {
    const apart = `its clock and ours are ${Math.round(apartMs / 1_000)} s apart`
    report.fail([apart, 'set them by NTP: a day is too much'])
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
  if (tripMs !== undefined) return report.pass(`${at} answers over UDP in ${tripMs.toFixed(1)} ms`)
  const isShort = (await askPing(at, options, id, SHORT)) !== undefined
  report.fail(
    isShort
      ? [`${at}: datagrams of ${LONG} bytes are lost`, 'set protocol: { mtuBytes } to what arrives']
      : [`${at} does not answer over UDP`, 'open its port for UDP in both directions'],
  )
}

/** Whether others reach this host: the member here knows, or the one that was asked tries. */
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
    if (status?.reached && faults.length === 0) report.pass(`others reach ${id} at ${endpoint}`)
  }
  if (here.length > 0 || bind === undefined) return
  const { port } = splitEndpoint(bind)
  const reached = port && (await askDialBack(at, options, bind).catch(() => undefined))
  if (!reached) return
  for (const [isOpen, kind] of [
    [reached.datagrams, 'UDP'],
    [reached.streams, 'TCP'],
  ] as const) {
    if (isOpen) report.pass(`${asked} reaches port ${port} of this host over ${kind}`)
    else
      report.fail([
        `${asked} does not reach port ${port} of this host over ${kind}`,
        `open it for ${kind}`,
      ])
  }
}

/** Apple's technical note TN3179. */
const LOCAL_NETWORK =
  'or allow this terminal under System Settings, Privacy & Security, Local Network'

function adviceFor(at: Endpoint, error: GyreError, { cluster }: OutsideOptions): Finding {
  if (error.code !== 'SEED_UNREACHED') {
    return [errorMessage(error), `give the member's --cluster (now: ${cluster}) and --key-file`]
  }
  const help = 'start the member, or open its port for TCP'
  const mayBeForbidden = process.platform === 'darwin' && !isLoopback(at)
  return [`${at} does not answer over TCP`, mayBeForbidden ? `${help}; ${LOCAL_NETWORK}` : help]
}
