import { once } from 'node:events'
import { request } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { pathOf, webNodes } from '../../support/web-nodes.js'

const CHUNK = Buffer.alloc(65_536)
const UPLOAD_BYTES = 1_024 * CHUNK.length

t.test('a member does not buffer a chunked upload that the owner reads slowly', async (t) => {
  const [from] = await webNodes(t, 2, () => async (incoming, response) => {
    let length = 0
    for await (const chunk of incoming) {
      length += chunk.length
      await sleep(1)
    }
    response.end(String(length))
  })
  let forwarded
  from.server.on('request', (incoming) => (forwarded = incoming))
  const sent = request({ port: from.port, path: pathOf(from.ring, 'm1'), method: 'POST' })
  let bufferedBytes = 0
  for (let written = 0; written < UPLOAD_BYTES; written += CHUNK.length) {
    if (!sent.write(CHUNK)) await once(sent, 'drain')
    bufferedBytes = Math.max(bufferedBytes, forwarded?.readableLength ?? 0)
  }
  const [response] = await once(sent.end(), 'response')
  t.equal(Number((await once(response, 'data'))[0]), UPLOAD_BYTES)
  t.ok(bufferedBytes < 2 ** 20, `the request stream held ${bufferedBytes} bytes`)
})
