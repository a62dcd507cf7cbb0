// Runs a benchmark in a network namespace of its own, so that the kernel counts no bytes of other programs.
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'

const run = promisify(execFile)
const OWN = ['--map-root-user', '--net', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh']
const CALL = `
const [url, name, sizes] = process.argv.slice(1)
console.log(JSON.stringify(await (await import(url))[name](JSON.parse(sizes))))`

/**
 * Calls a function of the module at `url` in a process of its own; in this one where the system allows no
 * namespace, as in some containers.
 */
export async function inOwnNetwork(url, name, sizes) {
  const isAllowed = await run('unshare', [...OWN, 'true']).then(
    () => true,
    () => false,
  )
  if (!isAllowed) return (await import(url))[name](sizes)
  const program = [process.execPath, '--input-type=module', '-e', CALL, url, name]
  const { stdout } = await run('unshare', [...OWN, ...program, JSON.stringify(sizes)])
  return JSON.parse(stdout)
}
