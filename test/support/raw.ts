import { connect } from 'node:net'

/**
 * Sends raw bytes on a new connection to a local port or a Unix socket. When the connection closes,
 * resolves with all the data that was received.
 */
export function raw(to: number | string, bytes: string): Promise<string> {
  return new Promise((resolve, reject) => {
    let text = ''
    const socket = typeof to === 'number' ? connect(to, '127.0.0.1') : connect(to)
    socket.write(bytes, 'latin1')
    socket.on('data', (part) => void (text += part.toString('latin1')))
    socket.on('error', reject)
    socket.on('close', () => resolve(text))
  })
}
