import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { promisify } from 'node:util'
import type { Test } from 'tap'
import { freePort } from './free-port.js'
import { startRedis, WITHOUT_LOG } from './redis.js'
import { until } from './until.js'

const run = promisify(execFile)

/** Runs the shell block of docs/operations/entity-backups.md that contains `text`, and rejects if it fails. */
export function runCommands(text: string, cwd: string, variables: object): Promise<unknown> {
  const page = readFileSync('docs/operations/entity-backups.md', 'utf8')
  const blocks = page.match(/(?<=^```bash\n)[^]*?(?=^```)/gm)!.filter((one) => one.includes(text))
  if (blocks.length !== 1) throw new Error(`${blocks.length} shell blocks contain "${text}"`)
  const env = { PATH: process.env.PATH, ...variables }
  return run('bash', ['-euc', blocks[0]], { cwd, env, timeout: 60_000 })
}

/** Starts a Redis server that loads the file entities.rdb from `dir`, and resolves with its port. */
export async function serveBackup(t: Test, dir: string): Promise<number> {
  const port = await freePort()
  const server = await startRedis(port, [
    ...WITHOUT_LOG,
    '--dir',
    dir,
    '--dbfilename',
    'entities.rdb',
  ])
  t.teardown(() => server.stop())
  await until(async () => /PONG/.test((await run('redis-cli', ['-s', server.path, 'ping'])).stdout))
  return port
}
