import { once } from 'node:events'
import { createServer, type Server } from 'node:net'

/**
 * The range of ports that tests may use. It is below the ephemeral ports (32,768 and above on
 * Linux), because an outgoing connection could take an ephemeral port before the test binds it.
 */
const [FIRST, COUNT] = [12_000, 20_000]
/**
 * A port stays unbound until its program has started, and again while the program restarts. Each
 * process therefore reserves whole blocks of ports, by listening on the first port of each block.
 */
const BLOCK_SIZE = 20

async function listen(port: number): Promise<Server | undefined> {
  const server = createServer((socket) => socket.destroy()).listen(port, '127.0.0.1')
  return once(server, 'listening').then(
    () => server,
    () => undefined,
  )
}

async function* reservedPorts(): AsyncGenerator<number, never> {
  for (let block = process.pid; ; block++) {
    const first = FIRST + ((block * BLOCK_SIZE) % COUNT)
    const reservation = await listen(first)
    if (reservation === undefined) continue
    reservation.unref()
    for (let port = first + 1; port < first + BLOCK_SIZE; port++) {
      const probe = await listen(port)
      if (probe === undefined) continue
      await once(probe.close(), 'close')
      yield port
    }
  }
}

const ports = reservedPorts()

/** Returns an unused TCP port on 127.0.0.1, for a program that needs to be given a fixed port. */
export async function freePort(): Promise<number> {
  return (await ports.next()).value
}
