// Follows the updates of service.js, and reports its state over HTTP.
import { createServer } from 'node:http'
import { io } from 'socket.io-client'

let latest = 0
const socket = io(process.env.SERVER, { transports: ['websocket'] })

socket.on('update', (number) => (latest = number))
socket.on('connect', () => console.log(`connected as ${socket.id}`))
socket.on('disconnect', (reason) => console.log(`disconnected: ${reason}`))

createServer((_, response) => {
  response.end(JSON.stringify({ latest, connected: socket.connected }))
}).listen(3000)
