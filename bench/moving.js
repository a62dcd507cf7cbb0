// Measures request latency and failures during continuous rebalancing, while members join, leave
// and change their weights. Every slot has a worker, and handoffs are deliberately slow. The
// benchmark also counts how often two members run a worker for the same slot at once.
import { joinCluster } from 'gyre'
import { formatNumber, percentile, sleep, table } from './report.js'

const SLOTS = 128
const random = (from, to) => from + (to - from) * Math.random()

/** A cluster whose members all run in this process and communicate over real sockets. */
class ChurningCluster {
  running = new Set()
  doubles = 0
  conflicts = 0
  all = []
  nextId = 0

  async join() {
    const seeds = this.all.slice(0, 2).map(({ self }) => self.endpoint)
    const cluster = await joinCluster({ id: `m${this.nextId++}`, seeds })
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

  /**
   * Adds, removes or reweights a random member repeatedly until the deadline, and returns the
   * number of changes. The first two members never leave, because they send the requests.
   */
  async churn(deadline) {
    let changes = 0
    for (; Date.now() < deadline; changes++) {
      await sleep(random(300, 1_500))
      const choice = Math.random()
      if (choice < 0.25 && this.all.length < 6) await this.join()
      else if (choice < 0.5 && this.all.length > 3) await this.all.pop().leave()
      else {
        const one = this.all[Math.floor(random(0, this.all.length))]
        one.setTraits({ weight: random(0.5, 2.5) })
      }
    }
    return changes
  }

  async sendRequests(from, deadline) {
    const ring = from.ring('bench')
    const times = []
    let failed = 0
    while (Date.now() < deadline) {
      const before = performance.now()
      await ring.forward('echo', `key ${Math.random()}`, Buffer.from('x')).catch(() => failed++)
      times.push(performance.now() - before)
      await sleep(4)
    }
    return { times, failed }
  }
}

export async function benchMoving({ seconds = 45 } = {}) {
  const members = new ChurningCluster()
  for (let i = 0; i < 3; i++) await members.join()
  await Promise.all(members.all.map((cluster) => cluster.ring('bench').settled()))
  const deadline = Date.now() + 1_000 * seconds
  const [changes, ...clients] = await Promise.all([
    members.churn(deadline),
    ...members.all.slice(0, 2).map((from) => members.sendRequests(from, deadline)),
  ])
  await Promise.all(members.all.map((cluster) => cluster.leave()))
  const times = clients.flatMap((one) => one.times)
  const { doubles, conflicts } = members
  return {
    seconds,
    changes,
    requests: times.length,
    failed: clients.reduce((sum, one) => sum + one.failed, 0),
    p50Ms: percentile(times, 0.5),
    p99Ms: percentile(times, 0.99),
    doubles,
    conflicts,
  }
}

export function describeMoving(results) {
  const { seconds, changes, requests, failed, p50Ms, p99Ms, doubles, conflicts } = results
  return table(`${changes} joins, leaves and weight changes in ${seconds} s`, [
    ['Measurement', 'Result'],
    ['Requests', formatNumber(requests)],
    ['Failed requests', String(failed)],
    ['Latency, median (ms)', p50Ms.toFixed(2)],
    ['Latency, p99 (ms)', p99Ms.toFixed(2)],
    ['Workers that ran on two members at once', String(doubles)],
    ['Ownership conflicts', String(conflicts)],
  ])
}
