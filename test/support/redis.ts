import { spawn, type ChildProcess } from 'node:child_process'
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import './children.js'
import { makeMemoryFolder } from './memory-folder.js'
import { until } from './until.js'

const SERVER = '/usr/bin/redis-server'

/** The reason why Redis cannot be started on this machine, or undefined if it can. */
export const noRedis: string | undefined = existsSync(SERVER) ? undefined : `no ${SERVER}`

/** The arguments of a server that keeps no log. Its entity stores need `mayLoseWrites`. */
export const WITHOUT_LOG: readonly string[] = ['--appendonly', 'no']

export interface RedisServer {
  /** Path of the server's Unix socket. */
  readonly path: string
  /** Suspends the server to simulate a frozen host, or resumes it if `hangs` is false. */
  hang(hangs: boolean): void
  /** Kills the server as in a crash, and starts it after `downMs` with the files that it had written. */
  restart(downMs?: number): Promise<void>
  stop(): Promise<void>
}

/**
 * Starts an empty Redis server on a Unix socket in a temporary directory. That directory is in memory
 * if possible, because a store requires a flush for each write. If `port` is given, the server also listens on that loopback port.
 * `more` contains additional command-line arguments.
 */
export async function startRedis(port = 0, more: readonly string[] = []): Promise<RedisServer> {
  const dir = makeMemoryFolder('gyre-redis-')
  const path = join(dir, 'redis.sock')
  const args = [
    '--port',
    String(port),
    '--bind',
    '127.0.0.1',
    '--unixsocket',
    path,
    '--dir',
    dir,
    '--save',
    '',
    '--appendonly',
    'yes',
    '--appendfsync',
    'always',
    ...more,
  ]
  let server: ChildProcess
  const start = async (): Promise<void> => {
    server = spawn(SERVER, args, { stdio: 'ignore' })
    await until(() => existsSync(path))
  }
  const end = async (signal: NodeJS.Signals): Promise<void> => {
    const ended = new Promise((resolve) => void server.once('exit', resolve))
    server.kill(signal)
    await ended
  }
  await start()
  return {
    path,
    hang: (hangs) => void server.kill(hangs ? 'SIGSTOP' : 'SIGCONT'),
    async restart(downMs = 0) {
      await end('SIGKILL')
      rmSync(path)
      await sleep(downMs)
      await start()
    },
    async stop() {
      await end('SIGTERM')
      rmSync(dir, { recursive: true, force: true })
    },
  }
}
