import { once } from 'node:events'
import { createServer } from 'node:net'

/**
 * The range of ports that tests may use. It is below the ephemeral ports (32,768 and above on
 * Linux), because an outgoing connection could take an ephemeral port before the test binds it.
 * Each process starts at a different offset in the range.
 */
const [FIRST, COUNT] = [12_000, 20_000]
let next = (process.pid * 101) % COUNT

/** Returns an unused TCP port on 127.0.0.1, for a program that needs to be given a fixed port. */
export async function freePort(): Promise<number> {
  for (;;) {
    next = (next + 1) % COUNT
    // Store the port in a constant, because a concurrent call can advance `next` while this call is
    // waiting.
    const port = FIRST + next
    const server = createServer()
    server.listen(port, '127.0.0.1')
    const isFree = await once(server, 'listening').then(
      () => true,
      () => false,
    )
    if (!isFree) continue
    server.close()
    await once(server, 'close')
    return port
  }
}
