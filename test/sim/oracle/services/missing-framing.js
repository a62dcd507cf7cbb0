// The server parses each chunk of a TCP stream as one message.
import { connect, createServer } from 'node:net'
import { createInterface } from 'node:readline'
import { IS_FIXED, listen, PORT, roles, SERVER, verdict } from './kit.js'

const MESSAGES = 2_000

function receive(text) {
  if (JSON.parse(text).id === MESSAGES) verdict('receives all messages')
}

function accept(socket) {
  if (IS_FIXED) createInterface({ input: socket }).on('line', receive)
  else socket.on('data', receive)
}

roles({
  server: () => listen(createServer(accept)),
  client() {
    const socket = connect(PORT, SERVER, () => {
      for (let id = 1; id <= MESSAGES; id++) socket.write(`${JSON.stringify({ id })}\n`)
    })
  },
})
