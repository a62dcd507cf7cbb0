import { execFile, execFileSync, spawn, type ChildProcess } from 'node:child_process'
import {
  chownSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import './children.js'
import { freePort } from './free-port.js'
import { until } from './until.js'

// Slow commands run asynchronously, because the process may be running other tests meanwhile.
const run = promisify(execFile)

const HOME = '/usr/lib/postgresql'

/**
 * Returns the folder of Debian's PostgreSQL programs, or undefined if PostgreSQL is not installed.
 */
function binaries(): string | undefined {
  const [newest] = existsSync(HOME) ? readdirSync(HOME).sort((a, b) => Number(b) - Number(a)) : []
  return newest === undefined ? undefined : `${HOME}/${newest}/bin`
}

/** The reason why PostgreSQL cannot be started on this machine, or undefined if it can. */
export const noPostgres: string | undefined = whyNot()

function whyNot(): string | undefined {
  if (binaries() === undefined) return `there is no PostgreSQL in ${HOME}`
  return undefined
}

/** A temporary PostgreSQL server on loopback, with an empty database. */
export interface PostgresServer {
  readonly url: string
  /** The directory that contains the server's Unix socket. */
  readonly dir: string
  /** Stops the server immediately, as in a crash. */
  down(): Promise<void>
  /** Starts the server again with its committed data. */
  up(): Promise<void>
  /**
   * Suspends all server processes to simulate a frozen host, or resumes them if `hangs` is false.
   */
  hang(hangs: boolean): void
  /** Promotes a standby to primary. */
  promote(): Promise<unknown>
  /** Stops the server and removes its files. */
  stop(): Promise<void>
}

/**
 * Starts a PostgreSQL server. If `primary` is given, the new server is a standby with a copy of the
 * primary's data.
 */
export async function startPostgres(
  primary?: PostgresServer,
  settings: Readonly<Record<string, string | number>> = {},
): Promise<PostgresServer> {
  const bin = binaries() as string
  const dir = mkdtempSync(join(tmpdir(), 'gyre-postgres-'))
  const as = asPostgres()
  if (as.uid !== undefined) chownSync(dir, as.uid, as.gid as number)
  const options = { ...as, cwd: dir, stdio: 'ignore' } as const
  const data = join(dir, 'data')
  if (primary === undefined) {
    await run(`${bin}/initdb`, ['-D', data, '-U', 'gyre', '-A', 'trust', '--no-sync'], options)
  } else {
    const copy = ['-d', primary.url, '-D', data, '-R', '-c', 'fast', '--no-sync']
    await run(`${bin}/pg_basebackup`, copy, options)
  }
  const port = await freePort()
  const all = { listen_addresses: '127.0.0.1', ...settings }
  const flags = Object.entries(all).flatMap(([name, value]) => ['-c', `${name}=${value}`])
  const args = ['-D', data, '-p', String(port), '-k', dir, ...flags]
  let server: ChildProcess
  const up = async (): Promise<void> => {
    server = spawn(`${bin}/postgres`, args, options)
    await until(() => isReady(bin, port))
  }
  const end = async (signal: NodeJS.Signals): Promise<void> => {
    if (server.exitCode !== null || server.signalCode !== null) return
    const ended = new Promise((resolve) => void server.once('exit', resolve))
    server.kill(signal)
    await ended
  }
  await up()
  return {
    url: `postgres://gyre@127.0.0.1:${port}/postgres`,
    dir,
    down: () => end('SIGQUIT'),
    up,
    hang(hangs) {
      const parent = server.pid as number
      // Suspend the parent process first, so that it cannot fork or reap children while this code
      // is using the children's pids.
      process.kill(parent, 'SIGSTOP')
      const children = readFileSync(`/proc/${parent}/task/${parent}/children`, 'utf8')
      const all = [...children.trim().split(' ').map(Number), parent]
      for (const pid of all) process.kill(pid, hangs ? 'SIGSTOP' : 'SIGCONT')
    },
    promote: () => run(`${bin}/pg_ctl`, ['promote', '-D', data], options),
    async stop() {
      // SIGTERM waits for clients to disconnect, so fall back to a fast shutdown after three
      // seconds.
      const impatient = setTimeout(() => server.kill('SIGINT'), 3_000)
      await end('SIGTERM')
      clearTimeout(impatient)
      rmSync(dir, { recursive: true, force: true })
    },
  }
}

const BOUNCER = '/usr/sbin/pgbouncer'

/** The reason why PgBouncer cannot be started on this machine, or undefined if it can. */
export const noBouncer: string | undefined = existsSync(BOUNCER) ? undefined : `no ${BOUNCER}`

/**
 * Starts PgBouncer in transaction mode in front of the local server on port `to`, with the settings
 * from docs/guides/partitions.md. Returns its port and a function that stops it.
 */
export async function startBouncer(
  to: number,
  user: string,
): Promise<{ readonly port: number; stop(): void }> {
  const dir = mkdtempSync(join(tmpdir(), 'gyre-pgbouncer-'))
  const port = await freePort()
  const [, settings] = /`(server_login_retry[^`]+)`/.exec(
    readFileSync('docs/guides/partitions.md', 'utf8'),
  ) as unknown as [string, string]
  const lines = [
    '[databases]',
    `* = host=127.0.0.1 port=${to} user=${user}`,
    '[pgbouncer]',
    'listen_addr = 127.0.0.1',
    `listen_port = ${port}`,
    'unix_socket_dir =',
    'auth_type = any',
    'pool_mode = transaction',
    ...settings.split(', '),
  ]
  const file = join(dir, 'pgbouncer.ini')
  writeFileSync(file, lines.join('\n'))
  const as = asPostgres()
  if (as.uid !== undefined)
    for (const path of [dir, file]) chownSync(path, as.uid, as.gid as number)
  const bouncer = spawn(BOUNCER, [file], { ...as, cwd: dir, stdio: 'ignore' })
  await until(() => isReady(binaries() as string, port))
  return {
    port,
    stop() {
      bouncer.kill('SIGKILL')
      rmSync(dir, { recursive: true, force: true })
    },
  }
}

/**
 * If the tests run as root, returns the uid and gid of Debian's `postgres` user. PostgreSQL and
 * PgBouncer refuse to run as root.
 */
function asPostgres(): { readonly uid?: number; readonly gid?: number } {
  if (process.getuid?.() !== 0) return {}
  const id = (flag: string): number => Number(execFileSync('id', [flag, 'postgres']))
  return { uid: id('-u'), gid: id('-g') }
}

function isReady(bin: string, port: number): Promise<boolean> {
  return run(`${bin}/pg_isready`, ['-h', '127.0.0.1', '-p', String(port)]).then(
    () => true,
    () => false,
  )
}
