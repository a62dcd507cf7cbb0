// A peer that dies with unread data resets the connection, which is an error of the socket.
import { connect, createServer } from 'node:net'
import { IS_FIXED, listen, PORT, roles, SERVER, verdict } from './kit.js'

roles({
  server: () => listen(createServer({ pauseOnConnect: true }, (socket) => socket.write('hello'))),
  client() {
    const socket = connect(PORT, SERVER).on('close', () => verdict('survives'))
    if (IS_FIXED) socket.on('error', () => {})
    socket.once('data', () => socket.write('request', () => setTimeout(console.log, 100, 'ready')))
  },
})
