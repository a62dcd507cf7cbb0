// A subscriber that only reads never learns from TCP that its publisher is unreachable.
import { connect, createServer } from 'node:net'
import { IS_FIXED, listen, PORT, roles, SERVER, verdict } from './kit.js'

roles({
  server: () => listen(createServer((socket) => setInterval(() => socket.write('update'), 200))),
  client() {
    const socket = connect(PORT, SERVER, () => console.log('ready'))
    socket.resume().on('close', () => verdict('gives up'))
    if (IS_FIXED) socket.setTimeout(2_000, () => socket.destroy())
  },
})
