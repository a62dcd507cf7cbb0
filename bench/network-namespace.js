// Runs a benchmark in its own network namespace, so that the kernel's traffic counters exclude other
// programs.
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'

const run = promisify(execFile)
const UNSHARE_ARGS = [
  '--map-root-user',
  '--net',
  'sh',
  '-c',
  'ip link set lo up && exec "$@"',
  'sh',
]
const CALL_SCRIPT = `
const [url, name, settings] = process.argv.slice(1)
console.log(JSON.stringify(await (await import(url))[name](JSON.parse(settings))))`

export function canCreateNamespace() {
  return run('unshare', [...UNSHARE_ARGS, 'true']).then(
    () => true,
    () => false,
  )
}

/**
 * Calls an exported function of the module at `url` in a child process with a new network namespace.
 * If namespaces are not permitted, as in some containers, the function runs in this process instead.
 */
export async function runInNamespace(url, name, settings) {
  if (!(await canCreateNamespace())) return (await import(url))[name](settings)
  const program = [process.execPath, '--input-type=module', '-e', CALL_SCRIPT, url, name]
  const { stdout } = await run('unshare', [...UNSHARE_ARGS, ...program, JSON.stringify(settings)])
  return JSON.parse(stdout)
}
