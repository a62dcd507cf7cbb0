import { spawn } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'

/**
 * A child process that runs one cluster member. This class records the membership events that the
 * process prints. It expects the format of `gyre agent --json`, unless a subclass overrides
 * `parseLine`.
 */
export class MemberProcess {
  constructor(id, program, args, stderr = 'inherit') {
    this.id = id
    this.states = new Map()
    this.events = []
    this.child = spawn(program, args, { stdio: ['ignore', 'pipe', stderr] })
    this.exited = new Promise((resolve) => this.child.once('close', resolve))
    createInterface({ input: this.child.stdout }).on('line', (line) => {
      const event = this.parseLine(line)
      if (event !== undefined) this.record(event)
    })
  }

  parseLine(line) {
    return JSON.parse(line)
  }

  record(event) {
    if (event.event === 'ready') this.endpoint = event.endpoint
    if (event.event !== 'member') return
    this.states.set(event.member, event.state)
    this.events.push(event)
  }

  seesAlive(ids) {
    return ids.every((id) => id === this.id || this.states.get(id) === 'alive')
  }

  /**
   * Returns the CPU time of all threads of the process. /proc/PID/stat is too coarse for this purpose,
   * because it counts in steps of 10 ms and an idle member needs about 10 s to use that much CPU time.
   */
  cpuSeconds() {
    const folder = `/proc/${this.child.pid}/task`
    const nanos = (thread) => parseInt(readFileSync(`${folder}/${thread}/schedstat`, 'utf8'))
    return readdirSync(folder).reduce((sum, thread) => sum + nanos(thread), 0) / 1e9
  }

  residentMb() {
    const [, kb] = /VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${this.child.pid}/status`, 'utf8'))
    return Number(kb) / 1_024
  }

  /** Returns the resident memory that no other process shares, which a further process would add. */
  privateMb() {
    const totals = readFileSync(`/proc/${this.child.pid}/smaps_rollup`, 'utf8')
    const sizes = [...totals.matchAll(/^Private_(?:Clean|Dirty):\s+(\d+)/gm)]
    return sizes.reduce((sum, [, kb]) => sum + Number(kb), 0) / 1_024
  }
}
