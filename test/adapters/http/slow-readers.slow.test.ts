import { once } from 'node:events'
import t from 'tap'
import { withService } from './tunnelled-service.js'

const MIB = 2 ** 20

t.test('a slow reader of small chunks slows down the owner', (t) =>
  withService(
    async ({ world, seen, open }) => {
      const [response] = await once(open({ headers: { 'x-bytes': 64 * MIB } }).end(), 'response')
      const aheadBytes = []
      for (let read = 0; read < 3 * MIB; await world.sleep(20)) {
        read += response.read(16_384)?.length ?? 0
        aheadBytes.push(seen.written - read)
      }
      response.on('error', () => {}).destroy()
      const growth = aheadBytes.at(-1) - aheadBytes[aheadBytes.length >> 2]
      t.ok(growth < MIB / 2, `the buffers have grown by ${growth} bytes`)
    },
    { hasBlockedPorts: true },
  ),
)
