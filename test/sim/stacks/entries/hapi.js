import Hapi from '@hapi/hapi'
import { get, HOST, PORT, probe } from './kit.js'

const server = Hapi.server({ port: PORT, host: HOST })
server.route({ method: 'GET', path: '/', handler: () => 'x'.repeat(3_000) })
await server.start()
probe(async () => {
  const response = await get('/')
  return [response.headers.get('content-encoding'), (await response.text()).length]
})
