import { type Socket, connect, isIP } from 'node:net'
import { resetSelfConnection } from '../../network/transport/internal.js'

/** The interval between two checks of a path, and therefore the timeout of a probe. */
export const CHECK_MS = 2_000
/** Failures are counted instead of time, because this process may have been the one that was paused. */
const MAX_FAILURES = 3
const UNREACHABLE: ReadonlySet<unknown> = new Set(['EHOSTUNREACH', 'ENETUNREACH'])

/**
 * Detects that the network no longer carries the relayed responses of one member, which would otherwise
 * stay open and silent for minutes. The membership cannot show that, because it bypasses a broken link.
 * While no stream receives data, the monitor opens probe connections to the member's HTTP address. The
 * member's kernel accepts them, so a member whose event loop is blocked keeps its streams.
 */
export class PathMonitor {
  private readonly host: string
  private readonly port: number
  private readonly maxFailures: number
  /** The latest probe, unless it has succeeded or has failed for a reason other than the network. */
  private probe: Socket | undefined
  private isDialling = false
  private failures = 0

  constructor(origin: string, maxFailures: number = MAX_FAILURES) {
    this.maxFailures = maxFailures
    const { hostname, port, protocol } = new URL(origin)
    this.host = hostname.replace(/^\[(.*)\]$/, '$1')
    this.port = Number(port || (protocol === 'https:' ? 443 : 80))
  }

  /** Must be called every `CHECK_MS`. Returns false once the path is broken. */
  check(hasReceived: boolean): boolean {
    const hasFailed = !hasReceived && this.probe !== undefined && this.isDialling
    this.failures = hasFailed ? this.failures + 1 : 0
    this.close()
    if (this.failures >= this.maxFailures) return false
    if (!hasReceived) this.startProbe()
    return true
  }

  close(): void {
    this.probe = void this.probe?.destroy()
  }

  private startProbe(): void {
    const { host, port } = this
    const probe = (this.probe = connect({ host, port }).unref())
    // An outage of DNS does not affect open connections.
    this.isDialling = isIP(host) !== 0
    probe.on('lookup', (error) => void (this.isDialling = !error))
    probe.on('connect', () => {
      resetSelfConnection(probe)
      this.close()
    })
    probe.on('error', ({ code }: NodeJS.ErrnoException) => UNREACHABLE.has(code) || this.close())
  }
}
