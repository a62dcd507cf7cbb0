import JsonStream from '@teamwork/websocket-json-stream'
import ShareDB from 'sharedb'
import Client from 'sharedb/lib/client/index.js'
import { WebSocket, WebSocketServer } from 'ws'
import { PEER, PORT, probe } from './kit.js'

const backend = new ShareDB()
new WebSocketServer({ port: PORT }).on('connection', (socket) =>
  backend.listen(new JsonStream(socket)),
)
let documents = 0
probe(async () => {
  const connection = new Client.Connection(new WebSocket(`ws://${PEER}`))
  const counter = connection.get('counters', String(documents++))
  await new Promise((resolve, reject) => {
    connection.on('connection error', reject)
    counter.create({ count: 0 }, () => counter.submitOp([{ p: ['count'], na: 2 }], resolve))
  })
  connection.close()
  return [counter.data.count, counter.version]
})
