// What it costs a member, in CPU time, to drop or answer one datagram of a stranger, its reception included;
// and how many bytes come back for each one sent.
import { fork } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { crc32 } from 'node:zlib'
import { gyre } from '../proto/gyre.js'
import { labelOf } from '../lib/core/index.js'
import { parseKey, Keyring, newKey } from '../lib/encryption/index.js'
import { DatagramCipher } from '../lib/encryption/datagram-cipher.js'
import { sleep, table } from './report.js'

const MEMBER = fileURLToPath(new URL('./hostile-member.js', import.meta.url))
const label = labelOf('gyre') >>> 0
const random = () => Math.floor(Math.random() * 2 ** 32) | 0

/** What strangers may send, by name; `key` is that of the cluster, which they do not know. */
function kinds(key) {
  const packet = (body) => {
    const bytes = gyre.Packet.encode({ label, from: Buffer.from('stranger'), ...body }).finish()
    const sum = Buffer.alloc(4)
    sum.writeUInt32BE(crc32(bytes))
    return Buffer.concat([bytes, sum])
  }
  const target = Buffer.from('victim')
  const updates = Array.from({ length: 60 }, (_, i) => ({ word: 6, id: Buffer.from(`ghost-${i}`) }))
  const ping = packet({ ping: { sequence: 1, target } })
  const sealed = new DatagramCipher(
    new Keyring([parseKey(key)]),
    { random, epochSeconds: () => 30_000_000 },
    'gyre',
  )
  const forged = sealed.encrypt(ping)
  forged[24] ^= 1
  return [
    { name: 'noise of 300 bytes', bytes: Buffer.alloc(300, 0x4a) },
    { name: 'a ping', bytes: ping },
    {
      name: 'a relay asked for',
      bytes: packet({ pingReq: { sequence: 1, target, budgetMs: 100 } }),
    },
    { name: 'news of 60 members that nobody knows', bytes: packet({ updates }) },
    { name: 'in clear, to a cluster with keys', keys: key, bytes: ping },
    { name: 'as if encrypted, to a cluster with keys', keys: key, bytes: forged },
  ]
}

/** @param {{ count?: number }} sizes */
export async function benchHostile({ count = 40_000 } = {}) {
  const key = newKey()
  const figures = []
  for (const { name, bytes, keys = '' } of kinds(key)) {
    const child = fork(MEMBER, [keys])
    const socket = createSocket('udp4')
    let answered = 0
    socket.on('message', (answer) => void (answered += answer.length))
    try {
      const [endpoint] = await once(child, 'message')
      const [ip, port] = endpoint.split(':')
      const ask = async () => {
        child.send('')
        return (await once(child, 'message'))[0]
      }
      const before = await ask()
      await flood(count, () => socket.send(bytes, Number(port), ip))
      await sleep(200)
      const after = await ask()
      figures.push({
        name,
        bytes: bytes.length,
        cpuUs: (after.cpuUs - before.cpuUs) / count,
        answered: answered / (count * bytes.length),
      })
    } finally {
      child.kill()
      socket.close()
    }
  }
  return figures
}

async function flood(count, send) {
  for (let sent = 1; sent <= count; sent++) {
    send()
    // In small lots, so that none is lost on the way.
    if (sent % 100 === 0) await sleep(2)
  }
}

export function describeHostile(figures) {
  const rows = figures.map(({ name, bytes, cpuUs, answered }) => {
    return [name, String(bytes), cpuUs.toFixed(1), answered.toFixed(2)]
  })
  const head = ['', 'bytes', 'µs of CPU', 'bytes back']
  return table('a datagram of a stranger, for the member that gets it', [head, ...rows])
}
