import t from 'tap'
import { CheckedTransport } from '../../../lib/network/transport/checked-transport.js'

t.test('a datagram arrives without its checksum, and a damaged one is counted', async (t) => {
  let [receiver, sent] = [] as any[]
  const transport = new CheckedTransport({
    failures: { droppedDamaged: 0 },
    start: (one) => (receiver = one),
    send: (_to, bytes, length) => (sent = Buffer.from(bytes.subarray(0, length))),
  })
  const received: string[] = []
  transport.start({ datagram: (from, bytes) => received.push(`${from} ${bytes}`) })
  transport.send('b', Buffer.from('ping and padding'), 4)
  receiver.datagram('a', sent)
  sent[0] ^= 1
  receiver.datagram('a', sent)
  receiver.datagram('a', Buffer.alloc(3))
  t.same(received, ['a ping'])
  t.equal(transport.failures.droppedDamaged, 2)
})
