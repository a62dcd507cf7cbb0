import { createServer } from 'node:http'
import t from 'tap'
import { simulate } from '../../../sim/simulate/simulate.js'

t.test('a fetch can be aborted after its whole response has arrived', async (t) => {
  await simulate({ nodes: 1, seed: 1 }, async (world) => {
    createServer((_, response) => response.writeHead(200).end('event')).listen(80, 'api.test')
    const controller = new AbortController()
    const response = await fetch('http://api.test/', { signal: controller.signal })
    await response.body.getReader().read()
    controller.abort()
    await world.sleep(100)
    t.equal(await (await fetch('http://api.test/')).text(), 'event')
  })
})
