import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import t from 'tap'
import { TcpStream } from '../../../lib/network/transport/tcp-stream.js'

t.test('a message that arrives while the event loop is blocked beats the timeout', async (t) => {
  const server = createServer().listen(0, '127.0.0.1')
  t.teardown(() => server.close())
  await once(server, 'listening')
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1')
  const [[accepted]] = await Promise.all([once(server, 'connection'), once(socket, 'connect')])
  const [sender, receiver] = [socket, accepted as Socket].map((one) => new TcpStream(one))
  // The block must follow the poll phase, so that the timer is the next event.
  await new Promise((resolve) => setImmediate(resolve))
  const received = receiver.receive(5)
  sender.send(Buffer.from('in time'), true)
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50)
  t.equal(String(await received), 'in time')
  t.equal(await receiver.receive(5), undefined)
  for (const stream of [sender, receiver]) stream.destroy()
})
