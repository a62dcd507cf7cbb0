// Measures the CPU time to encrypt a datagram on one member and to decrypt it on another.
import { parseKey, Keyring, newKey } from '../lib/network/encryption/index.js'
import { DatagramCipher } from '../lib/network/encryption/datagram-cipher.js'
import { cpuSeconds, formatNumber, median, table } from './report.js'

const SIZES = [64, 256, 1_356]

/** @param {{ count?: number, rounds?: number }} sizes */
export function benchEncryption({ count = 20_000, rounds = 7 } = {}) {
  const keyring = new Keyring([parseKey(newKey())])
  const random = () => Math.floor(Math.random() * 2 ** 32) | 0
  const [from, to] = [1, 2].map(
    () => new DatagramCipher(keyring, { random, epochSeconds: () => 1 }, 'bench'),
  )
  return SIZES.map((bytes) => {
    const plaintext = new Uint8Array(bytes)
    const [encryptTimes, decryptTimes] = [[], []]
    for (let round = 0; round < rounds; round++) {
      const before = cpuSeconds()
      const encrypted = Array.from({ length: count }, () => from.encrypt(plaintext))
      const between = cpuSeconds()
      for (const datagram of encrypted)
        if (typeof to.decrypt(datagram) === 'string')
          throw new Error('a datagram could not be decrypted')
      encryptTimes.push((between - before) / count)
      decryptTimes.push((cpuSeconds() - between) / count)
    }
    return { bytes, sealUs: median(encryptTimes) * 1e6, openUs: median(decryptTimes) * 1e6 }
  })
}

export function describeEncryption(results) {
  const rows = results.map(({ bytes, sealUs, openUs }) => {
    return [formatNumber(bytes), sealUs.toFixed(1), openUs.toFixed(1)]
  })
  return table('CPU time per datagram', [
    ['Size (bytes)', 'Encryption (µs)', 'Decryption (µs)'],
    ...rows,
  ])
}
