// The handlers of a service that responds with its id and the size of what it has received.
import { buffer } from 'node:stream/consumers'
import { WebSocketServer } from 'ws'

const sockets = new WebSocketServer({ noServer: true })

export const echoRequest = (id) => async (request, response) => {
  response.end(`${id} ${(await buffer(request)).length}`)
}

export const echoSocket = (id) => (request, socket, head) => {
  sockets.handleUpgrade(request, socket, head, (client) => {
    client.on('error', () => {}).on('message', (data) => client.send(`${id} ${data.length}`))
  })
}
