// What requests feel while slots move all the time: members join, leave and change their weights, and every
// slot has a loop whose start and end take time. Counts loops that run on two members at once.
import { joinCluster } from 'gyre'
import { percentile, sleep, table } from './report.js'

const SLOTS = 128
const random = (from, to) => from + (to - from) * Math.random()

/** Members of one process, on real sockets. */
class Members {
  running = new Set()
  doubles = 0
  conflicts = 0
  all = []
  made = 0

  async join() {
    const seeds = this.all.slice(0, 2).map(({ self }) => self.endpoint)
    const cluster = await joinCluster({ id: `m${this.made++}`, seeds })
    const ring = cluster.ring('bench', { slots: SLOTS })
    ring.on('conflict', () => void this.conflicts++)
    ring.on('prepare', () => sleep(random(0, 20)))
    ring.on('release', () => sleep(random(0, 20)))
    ring.handle('echo', ({ body }) => body)
    ring.each(async ({ slot, signal }) => {
      while (!signal.aborted) {
        if (this.running.has(slot)) this.doubles++
        this.running.add(slot)
        await sleep(random(5, 15))
        this.running.delete(slot)
      }
    })
    this.all.push(cluster)
  }

  /** Joins, leaves or weighs, at random; the first two members stay. Returns how often. */
  async change(until) {
    let changes = 0
    for (; Date.now() < until; changes++) {
      await sleep(random(300, 1_500))
      const what = Math.random()
      if (what < 0.25 && this.all.length < 6) await this.join()
      else if (what < 0.5 && this.all.length > 3) await this.all.pop().leave()
      else {
        const one = this.all[Math.floor(random(0, this.all.length))]
        one.setTraits({ weight: random(0.5, 2.5) })
      }
    }
    return changes
  }

  async ask(from, until) {
    const ring = from.ring('bench')
    const times = []
    let failed = 0
    while (Date.now() < until) {
      const before = performance.now()
      await ring.forward('echo', `key ${Math.random()}`, Buffer.from('x')).catch(() => failed++)
      times.push(performance.now() - before)
      await sleep(4)
    }
    return { times, failed }
  }
}

export async function benchMoving({ seconds = 45 } = {}) {
  const members = new Members()
  for (let i = 0; i < 3; i++) await members.join()
  await Promise.all(members.all.map((cluster) => cluster.ring('bench').settled()))
  const until = Date.now() + 1_000 * seconds
  const [changes, ...asked] = await Promise.all([
    members.change(until),
    ...members.all.slice(0, 2).map((from) => members.ask(from, until)),
  ])
  await Promise.all(members.all.map((cluster) => cluster.leave()))
  const times = asked.flatMap((one) => one.times)
  const { doubles, conflicts } = members
  return {
    seconds,
    changes,
    requests: times.length,
    failed: asked.reduce((sum, one) => sum + one.failed, 0),
    p50Ms: percentile(times, 0.5),
    p99Ms: percentile(times, 0.99),
    doubles,
    conflicts,
  }
}

export function describeMoving(figures) {
  const { seconds, changes, requests, failed, p50Ms, p99Ms, doubles, conflicts } = figures
  return table(`${changes} joins, leaves and new weights in ${seconds} s`, [
    ['requests', String(requests)],
    ['  failed', String(failed)],
    ['  p50 ms', p50Ms.toFixed(2)],
    ['  p99 ms', p99Ms.toFixed(2)],
    ['loops on two members at once', String(doubles)],
    ['conflicts', String(conflicts)],
  ])
}
