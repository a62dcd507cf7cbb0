// Measures broadcast throughput. One process sends broadcasts as fast as the cluster accepts them,
// and every process counts the broadcasts that it receives.
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { formatNumber, sleep, table } from './report.js'

const MEMBER = fileURLToPath(new URL('./children/broadcast-member.js', import.meta.url))

/** @param {{ nodes?: number, seconds?: number }} sizes */
export async function benchBroadcast({ nodes = 8, seconds = 5 } = {}) {
  const children = []
  const request = async (child, message) => {
    child.send(message)
    const [response] = await once(child, 'message')
    return response
  }
  try {
    const seeds = []
    for (let i = 0; i < nodes; i++) {
      const child = fork(MEMBER, [`member-${i}`, ...seeds])
      children.push(child)
      const [{ endpoint }] = await once(child, 'message')
      if (i === 0) seeds.push(endpoint)
    }
    await sleep(2_000)
    const results = []
    for (const size of [100, 1_000, 8_192]) {
      const before = await Promise.all(children.map((child) => request(child, {})))
      const started = performance.now()
      const { sent } = await request(children[0], { send: size, seconds })
      let received = []
      do {
        await sleep(20)
        const now = await Promise.all(children.map((child) => request(child, {})))
        received = now.map(({ count }, i) => count - before[i].count)
      } while (
        Math.min(...received) < sent &&
        performance.now() < started + seconds * 1_000 + 30_000
      )
      const elapsed = (performance.now() - started) / 1_000
      results.push({
        size,
        sent,
        least: Math.min(...received),
        most: Math.max(...received),
        aSecond: sent / elapsed,
      })
    }
    return results
  } finally {
    for (const child of children) child.kill('SIGKILL')
  }
}

export function describeBroadcast(results) {
  const rows = results.map(({ size, sent, least, most, aSecond }) => [
    formatNumber(size),
    formatNumber(aSecond),
    formatNumber((aSecond * size) / 1e6, 1),
    `${sent - least}`,
    `${most - sent}`,
  ])
  const head = ['Size (bytes)', 'Broadcasts/s', 'MB/s', 'Lost', 'Delivered twice']
  return table('Broadcasts from one process', [head, ...rows])
}
