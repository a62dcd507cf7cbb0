// Broadcasts a numbered update every second. With connection state recovery, a client that reconnects
// receives the updates that it has missed.
import { createServer } from 'node:http'
import { Server } from 'socket.io'

let latest = 0
const server = createServer((_, response) => response.end(JSON.stringify({ latest })))
const io = new Server(server, { connectionStateRecovery: {} })

io.on('connection', (socket) => {
  console.log(`${socket.id} ${socket.recovered ? 'recovered' : 'connected'}`)
  socket.on('disconnect', (reason) => console.log(`${socket.id} disconnected: ${reason}`))
})

setInterval(() => io.emit('update', ++latest), 1_000)
server.listen(3000)
