// Each service of this folder has one bug, which `IS_FIXED` corrects.
export { setTimeout as sleep } from 'node:timers/promises'

export const { SERVER, FILE } = process.env
export const IS_FIXED = process.env.VERSION === 'fixed'
export const PORT = 3000

export const verdict = (text) => console.log(`verdict: ${text}`)
export const listen = (server) => server.listen(PORT, () => console.log('ready'))
export const call = async (path, init) =>
  (await fetch(`http://${SERVER}:${PORT}${path}`, init)).text()

/** Runs `server` on node 0, and `client` on every other node. */
export function roles({ server, client }) {
  console.log('loaded')
  void (process.env.INDEX === '0' ? server() : client())
}

process.on('uncaughtException', (error) => {
  verdict(`crashes with ${error.cause?.code ?? error.code ?? error.name}`)
  process.exit(1)
})
