// Creates network namespaces whose packets pass through relay.py. This needs root, iproute2 and Python 3.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'

const RELAY = fileURLToPath(new URL('relay.py', import.meta.url))

const ip = (command) => execFileSync('ip', command.split(' '))

/**
 * Calls `use` with `hosts`, which each have a `namespace` and an `address`, and with two functions.
 * `setDelay(ms)` sets the delay in each direction. `start(host, command, readyText)` starts a server, and
 * resolves when the server has printed that text.
 */
export async function withDelayedNetwork(count, use) {
  const [hub, ...hosts] = Array.from({ length: count + 1 }, (_, at) => {
    return { namespace: `gyre-bench-${process.pid}-${at}`, address: `10.0.0.${at}`, at }
  })
  const cleanUps = []
  async function start({ namespace }, command, readyText) {
    const child = spawn('ip', ['netns', 'exec', namespace, ...command], {
      stdio: ['pipe', 'pipe', 2],
    })
    const exited = once(child, 'exit')
    cleanUps.push(() => (child.kill('SIGKILL'), exited))
    await new Promise((resolve, reject) => {
      child.stdout.on('data', (text) => text.includes(readyText) && resolve())
      exited.then(() => reject(new Error(`${command[0]} exited before it was ready`)), reject)
    })
    return child
  }
  try {
    for (const { namespace } of [hub, ...hosts]) {
      ip(`netns add ${namespace}`)
      cleanUps.push(() => ip(`netns delete ${namespace}`))
    }
    const relay = await start(hub, ['python3', RELAY, String(count)], 'ready')
    for (const { namespace, address, at } of hosts) {
      ip(`-n ${hub.namespace} link set tun${at} netns ${namespace}`)
      ip(`-n ${namespace} address add ${address}/24 dev tun${at}`)
      for (const device of ['lo', `tun${at}`]) ip(`-n ${namespace} link set ${device} up`)
    }
    return await use({ hosts, start, setDelay: (ms) => relay.stdin.write(`${ms}\n`) })
  } finally {
    for (const cleanUp of cleanUps.toReversed()) await cleanUp()
  }
}
