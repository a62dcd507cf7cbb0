import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { MemberProcess } from './member-process.js'

const STATE_BY_EVENT = { Join: 'alive', Failed: 'faulty', Leave: 'left' }

/**
 * A `serf agent` child process with Serf's default LAN profile. The agent listens on loopback only,
 * and mDNS discovery stays off because `-discover` is not passed.
 */
export class SerfProcess extends MemberProcess {
  constructor(id, port, seed) {
    const address = `127.0.0.1:${port}`
    const flags = ['-node', id, '-bind', address, '-rpc-addr', '127.0.0.1:0']
    super(id, 'serf', ['agent', ...flags, ...(seed === undefined ? [] : ['-join', seed])])
    this.address = address
  }

  /**
   * Converts a line of Serf's log to an event. The event is stamped with the line's arrival time,
   * because the log's own timestamps have a resolution of only one second.
   */
  parseLine(line) {
    if (line.includes('Serf agent running')) return { event: 'ready', endpoint: this.address }
    // Use Serf's log rather than its event handlers. Serf writes log lines immediately, but delays
    // handler events in order to coalesce them.
    const match = /serf: EventMember(Join|Failed|Leave): (\S+)/.exec(line)
    if (match === null) return undefined
    const t = performance.timeOrigin + performance.now()
    return { event: 'member', member: match[2], state: STATE_BY_EVENT[match[1]], t }
  }
}

/**
 * Returns the version of Debian's `serf` package, or undefined if the package is not installed.
 * `serf version` cannot be used, because Debian's build of 0.9.4 reports itself as 0.8.2-dev.
 */
export async function findSerfVersion() {
  const run = promisify(execFile)
  try {
    await run('serf', ['version'])
    const { stdout } = await run('dpkg-query', ['-f', '${Version}', '-W', 'serf'])
    return /^[\d.]+/.exec(stdout)[0]
  } catch {
    return undefined
  }
}
