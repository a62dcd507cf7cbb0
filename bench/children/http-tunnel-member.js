// One member of bench/http-tunnels.js. It serves an endless download, and obeys its parent.
import { createServer } from 'node:http'
import { joinCluster } from 'gyre'
import { httpOnRing, pathPart } from 'gyre/http'
import { sleep, waitUntil } from '../report.js'

const CHUNK = Buffer.alloc(65_536)
const INTERVAL_MS = 100

const { port, peerPort, socketPath, ...options } = JSON.parse(process.argv[2])
const cluster = await joinCluster({ ...options, bind: `127.0.0.1:${port}` })
const accusations = []
cluster.on('fault', () => {})
cluster.on('member', ({ id, state }) => state === 'alive' || accusations.push(`${id} ${state}`))
const ring = cluster.ring('web', { slots: 16 })
ring.handle('echo', ({ body }) => body)
const listener = httpOnRing(ring, { keyOf: pathPart(1), peerPort }, (_request, response) => {
  const write = () => response.write(CHUNK) && setImmediate(write)
  response.on('drain', write)
  write()
})
if (socketPath !== undefined) createServer(listener).listen(socketPath)

const COMMANDS = {
  async findKey(owner) {
    await waitUntil(() => ring.loads().size === 2)
    await ring.settled()
    for (let key = 0; ; key++) if (ring.owner(`${key}`).member.id === owner) return `${key}`
  },
  async timeRequests({ key, durationMs }) {
    const result = { delaysMs: [], failed: 0 }
    const time = async (index) => {
      await sleep(index * INTERVAL_MS)
      const sentAt = performance.now()
      await ring.forward('echo', key, Buffer.of(1)).catch(() => result.failed++)
      result.delaysMs.push(performance.now() - sentAt)
    }
    await Promise.all(Array.from({ length: durationMs / INTERVAL_MS }, (_, index) => time(index)))
    return result
  },
  report() {
    const usesTunnels = cluster.faults.some(({ sentence }) => sentence.includes('peer port'))
    return { accusations, usesTunnels }
  },
}
process.on('message', async ({ command, argument }) => {
  process.send(await COMMANDS[command](argument))
})
process.on('disconnect', () => process.exit())
process.send({})
