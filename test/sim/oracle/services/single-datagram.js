// A member announces itself only once, although UDP does not retransmit.
import { createSocket } from 'node:dgram'
import { IS_FIXED, PORT, roles, SERVER, verdict } from './kit.js'

const socket = createSocket('udp4')
const announce = () =>
  socket.send('hello', PORT, SERVER, () => setTimeout(console.log, 100, 'ready'))

roles({
  server() {
    socket
      .on('message', () => verdict('discovers the member'))
      .bind(PORT, () => console.log('ready'))
  },
  client() {
    announce()
    if (IS_FIXED) setInterval(announce, 200)
  },
})
