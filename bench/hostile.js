// Measures how much CPU time a member spends on a datagram from outside the cluster, whether it
// drops the datagram or responds to it. The benchmark also measures the amplification factor, which
// is the number of bytes returned per byte sent.
import { fork } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { crc32 } from 'node:zlib'
import { gyre } from '../proto/gyre.js'
import { labelOf } from '../lib/membership/core/index.js'
import { parseKey, Keyring, newKey } from '../lib/network/encryption/index.js'
import { DatagramCipher } from '../lib/network/encryption/datagram-cipher.js'
import { sleep, table } from './report.js'

const MEMBER = fileURLToPath(new URL('./children/hostile-member.js', import.meta.url))
const label = labelOf('gyre') >>> 0
const random = () => Math.floor(Math.random() * 2 ** 32) | 0

/**
 * Returns the datagrams to test. The cluster's encryption key is used only to encrypt one datagram,
 * which is then corrupted.
 */
function createTestDatagrams(key) {
  const packet = (body) => {
    const bytes = gyre.Packet.encode({ label, from: Buffer.from('stranger'), ...body }).finish()
    const checksum = Buffer.alloc(4)
    checksum.writeUInt32BE(crc32(bytes))
    return Buffer.concat([bytes, checksum])
  }
  const target = Buffer.from('victim')
  const updates = Array.from({ length: 60 }, (_, i) => ({ word: 6, id: Buffer.from(`ghost-${i}`) }))
  const ping = packet({ ping: { sequence: 1, target } })
  const cipher = new DatagramCipher(
    new Keyring([parseKey(key)]),
    { random, epochSeconds: () => 30_000_000 },
    'gyre',
  )
  const forged = cipher.encrypt(ping)
  forged[24] ^= 1
  return [
    { name: 'Garbage', bytes: Buffer.alloc(300, 0x4a) },
    { name: 'Ping', bytes: ping },
    {
      name: 'Indirect ping request',
      bytes: packet({ pingReq: { sequence: 1, target, budgetMs: 100 } }),
    },
    { name: 'Updates about 60 unknown members', bytes: packet({ updates }) },
    { name: 'Plaintext sent to an encrypted cluster', keys: key, bytes: ping },
    { name: 'Forged ciphertext', keys: key, bytes: forged },
  ]
}

/** @param {{ count?: number }} sizes */
export async function benchHostile({ count = 40_000 } = {}) {
  const key = newKey()
  const results = []
  for (const { name, bytes, keys = '' } of createTestDatagrams(key)) {
    const child = fork(MEMBER, [keys])
    const socket = createSocket('udp4')
    let answered = 0
    socket.on('message', (response) => void (answered += response.length))
    try {
      const [endpoint] = await once(child, 'message')
      const [ip, port] = endpoint.split(':')
      const readCpuUsage = async () => {
        child.send('')
        return (await once(child, 'message'))[0]
      }
      const before = await readCpuUsage()
      await flood(count, () => socket.send(bytes, Number(port), ip))
      await sleep(200)
      const after = await readCpuUsage()
      results.push({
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
  return results
}

async function flood(count, send) {
  for (let sent = 1; sent <= count; sent++) {
    send()
    // Send in small batches, so that no datagram is dropped because the receive buffer is full.
    if (sent % 100 === 0) await sleep(2)
  }
}

export function describeHostile(results) {
  const rows = results.map(({ name, bytes, cpuUs, answered }) => {
    return [name, String(bytes), cpuUs.toFixed(1), answered.toFixed(2)]
  })
  const head = ['Datagram', 'Size (bytes)', 'CPU (µs)', 'Bytes returned per byte']
  return table('Cost of a datagram from outside the cluster', [head, ...rows])
}
