// A member process for the `hanging` benchmark. The process blocks its main thread for 5 of every 8
// seconds, and prints how many slots it loses in each of two rings. In the `patient` ring, `hangMs`
// is longer than the pause. In the `quick` ring, it is shorter.
import { joinCluster } from 'gyre'

const [id, seed, profile, thread] = process.argv.slice(2)
const cluster = await joinCluster({ id, seeds: [seed], profile, thread: thread === 'true' })
const neverNotified = new Int32Array(new SharedArrayBuffer(4))
for (const [name, hangMs] of Object.entries({ patient: 8_000, quick: 2_000 })) {
  const ring = cluster.ring(name, { slots: 256, hangMs })
  // Ignore planned handoffs, which happen when other members join or rejoin.
  ring.on('release', ({ slots, reason }) => {
    if (reason !== 'moved')
      process.stdout.write(`${JSON.stringify({ ring: name, lost: slots.length })}\n`)
  })
}
process.stdout.write('joined\n')
const blockThread = () => Atomics.wait(neverNotified, 0, 0, 5_000)
setTimeout(() => setInterval(blockThread, 8_000), Math.random() * 8_000)
