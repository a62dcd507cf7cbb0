// A member process for the `stopped` benchmark. The process blocks its event loop for 2 of every 5
// seconds. On SIGTERM, it prints how often it has suspected other members or declared them faulty.
import { joinCluster } from 'gyre'

const [seed, profile] = process.argv.slice(2)
const cluster = await joinCluster({ id: 'busy', seeds: [seed], profile })
const blockEventLoop = () => {
  const end = performance.now() + 2_000
  while (performance.now() < end);
}
const timer = setInterval(blockEventLoop, 5_000)
process.once('SIGTERM', async () => {
  clearInterval(timer)
  const { accusations, verdicts, health, lateTicks } = cluster.stats
  await cluster.leave()
  console.log(JSON.stringify({ accusations, verdicts, health, lateTicks }))
})
