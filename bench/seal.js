// What encryption costs: a datagram sealed by one member and opened by another, in microseconds of CPU.
import { parseKey, Keyring, newKey } from '../lib/encryption/index.js'
import { DatagramCipher } from '../lib/encryption/datagram-cipher.js'
import { cpuSeconds, median, table } from './report.js'

const SIZES = [64, 256, 1_356]

/** @param {{ count?: number, rounds?: number }} sizes */
export function benchSeal({ count = 20_000, rounds = 7 } = {}) {
  const keyring = new Keyring([parseKey(newKey())])
  const random = () => Math.floor(Math.random() * 2 ** 32) | 0
  const [from, to] = [1, 2].map(
    () => new DatagramCipher(keyring, { random, epochSeconds: () => 1 }, 'bench'),
  )
  return SIZES.map((bytes) => {
    const text = new Uint8Array(bytes)
    const [sealing, opening] = [[], []]
    for (let round = 0; round < rounds; round++) {
      const before = cpuSeconds()
      const sealed = Array.from({ length: count }, () => from.encrypt(text))
      const between = cpuSeconds()
      for (const one of sealed)
        if (typeof to.decrypt(one) === 'string') throw new Error('not opened')
      sealing.push((between - before) / count)
      opening.push((cpuSeconds() - between) / count)
    }
    return { bytes, sealUs: median(sealing) * 1e6, openUs: median(opening) * 1e6 }
  })
}

export function describeSeal(figures) {
  const rows = figures.map(({ bytes, sealUs, openUs }) => {
    return [`${bytes} bytes`, sealUs.toFixed(1), openUs.toFixed(1)]
  })
  return table('sealing a datagram, µs of CPU', [['', 'sealed', 'opened'], ...rows])
}
