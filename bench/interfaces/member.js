// One process of the comparison of interfaces. It is the server or the client of one system.
import { median } from '../report.js'
import { SYSTEMS } from './systems.js'

const KEYS = 1_024

/** The functions that send one request, by the name of their interface. */
let calls

const COMMANDS = {
  serve: ({ system }) => SYSTEMS[system].serve(process.argv[2]),

  async connect({ system, server }) {
    calls = await SYSTEMS[system].connect(process.argv[2], server)
    return Object.keys(calls)
  },

  /** Keeps requests in flight for a while. Returns their number, and the median latency of a single caller. */
  async run({ name, bytes, callers, ms }) {
    const payload = { bytes: Buffer.alloc(bytes, 'x'), text: 'x'.repeat(bytes) }
    const end = performance.now() + ms
    const latencies = []
    let count = 0
    const caller = async () => {
      for (let now = performance.now(), isFirst = true; isFirst || now < end; isFirst = false) {
        const { length } = await calls[name](count++ % KEYS, payload)
        if (length !== bytes) throw new Error(`${name}: expected ${bytes} bytes, got ${length}`)
        const startedAt = now
        now = performance.now()
        if (callers === 1) latencies.push(1_000 * (now - startedAt))
      }
    }
    await Promise.all(Array.from({ length: callers }, caller))
    return { count, latencyMicros: callers === 1 ? median(latencies) : undefined }
  },

  cpuMicros() {
    const { user, system } = process.cpuUsage()
    return user + system
  },
}

process.on('message', async ({ id, command, args }) => {
  try {
    process.send({ id, result: await COMMANDS[command](args) })
  } catch (error) {
    process.send({ id, error: error.stack })
  }
})
process.on('disconnect', () => process.exit())
