// The client repeats a payment whose response was lost, and the server does not deduplicate it.
import { createServer } from 'node:http'
import { call, IS_FIXED, listen, roles, verdict } from './kit.js'

const charges = []
let requests = 0

function charge(request, response) {
  if (!IS_FIXED || !charges.includes(request.url)) charges.push(request.url)
  if (++requests === 1) request.socket.end()
  else response.end(charges.length === 1 ? 'charges once' : 'charges twice')
}

const pay = () => call('/orders/1', { method: 'POST' })

function retry(error) {
  if (error.cause.code !== 'UND_ERR_SOCKET') throw error
  return pay()
}

roles({
  server: () => listen(createServer(charge)),
  client: () => pay().catch(retry).then(verdict),
})
