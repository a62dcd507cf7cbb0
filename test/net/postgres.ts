import { execFileSync, spawn, type ChildProcess } from 'node:child_process'
import {
  chownSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { createServer, type AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import '../base/children.js'

const HOME = '/usr/lib/postgresql'

/** Where Debian keeps PostgreSQL's programs; undefined: it is not installed. */
function binaries(): string | undefined {
  const [newest] = existsSync(HOME) ? readdirSync(HOME).sort((a, b) => Number(b) - Number(a)) : []
  return newest === undefined ? undefined : `${HOME}/${newest}/bin`
}

/** Why no server can be started here; undefined: it can. */
export const noPostgres: string | undefined = whyNot()

function whyNot(): string | undefined {
  if (binaries() === undefined) return `there is no PostgreSQL in ${HOME}`
  return undefined
}

/** A server of our own, on loopback, with an empty database. */
export interface PostgresServer {
  readonly url: string
  /** Has its socket. */
  readonly dir: string
  /** It ends at once, as if killed. */
  down(): Promise<void>
  /** And is back, with what was committed. */
  up(): Promise<void>
  /** Stops all of its processes where they are, as if its host hung; `false`: they go on. */
  hang(hangs: boolean): void
  /** Makes a standby the primary. */
  promote(): void
  /** Ends it, and removes what it has left. */
  stop(): Promise<void>
}

/** `primary`: the new server is its standby, and has its data. */
export async function startPostgres(primary?: PostgresServer): Promise<PostgresServer> {
  const bin = binaries() as string
  const dir = mkdtempSync(join(tmpdir(), 'gyre-postgres-'))
  const as = asPostgres()
  if (as.uid !== undefined) chownSync(dir, as.uid, as.gid as number)
  const options = { ...as, cwd: dir, stdio: 'ignore' } as const
  const data = join(dir, 'data')
  if (primary === undefined) {
    execFileSync(`${bin}/initdb`, ['-D', data, '-U', 'gyre', '-A', 'trust', '--no-sync'], options)
  } else {
    const copy = ['-d', primary.url, '-D', data, '-R', '-c', 'fast', '--no-sync']
    execFileSync(`${bin}/pg_basebackup`, copy, options)
  }
  const port = await freePort()
  const fast = ['-c', 'fsync=off', '-c', 'listen_addresses=127.0.0.1']
  const args = ['-D', data, '-p', String(port), '-k', dir, ...fast]
  let server: ChildProcess
  const up = async (): Promise<void> => {
    server = spawn(`${bin}/postgres`, args, options)
    for (let i = 0; i < 200 && !isReady(bin, port); i++) await sleep(50)
  }
  const end = async (signal: NodeJS.Signals): Promise<void> => {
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
      // While the parent stands still, it has no new children, and keeps the ids of those that end.
      process.kill(parent, 'SIGSTOP')
      const children = readFileSync(`/proc/${parent}/task/${parent}/children`, 'utf8')
      const all = [...children.trim().split(' ').map(Number), parent]
      for (const pid of all) process.kill(pid, hangs ? 'SIGSTOP' : 'SIGCONT')
    },
    promote: () => void execFileSync(`${bin}/pg_ctl`, ['promote', '-D', data], options),
    async stop() {
      // It waits for connections that are being closed, but not for ever.
      const impatient = setTimeout(() => server.kill('SIGINT'), 3_000)
      await end('SIGTERM')
      clearTimeout(impatient)
      rmSync(dir, { recursive: true, force: true })
    },
  }
}

const BOUNCER = '/usr/sbin/pgbouncer'

/** Why PgBouncer cannot be started here; undefined: it can. */
export const noBouncer: string | undefined = existsSync(BOUNCER) ? undefined : `no ${BOUNCER}`

/**
 * PgBouncer in transaction mode, in front of a server on port `to` of loopback, with the settings that
 * docs/guides/lease-stores.md names. Returns its port, and a function that ends it.
 */
export async function startBouncer(
  to: number,
  user: string,
): Promise<{ readonly port: number; stop(): void }> {
  const dir = mkdtempSync(join(tmpdir(), 'gyre-pgbouncer-'))
  const port = await freePort()
  const [, settings] = /`(server_login_retry[^`]+)`/.exec(
    readFileSync('docs/guides/lease-stores.md', 'utf8'),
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
  return {
    port,
    stop() {
      bouncer.kill('SIGKILL')
      rmSync(dir, { recursive: true, force: true })
    },
  }
}

/** PostgreSQL and PgBouncer refuse to run as root; Debian makes a user for them. */
function asPostgres(): { readonly uid?: number; readonly gid?: number } {
  if (process.getuid?.() !== 0) return {}
  const id = (flag: string): number => Number(execFileSync('id', [flag, 'postgres']))
  return { uid: id('-u'), gid: id('-g') }
}

function isReady(bin: string, port: number): boolean {
  try {
    execFileSync(`${bin}/pg_isready`, ['-h', '127.0.0.1', '-p', String(port)], { stdio: 'ignore' })
    return true
  } catch {
    return false
  }
}

async function freePort(): Promise<number> {
  const probe = createServer()
  await new Promise<void>((resolve) => void probe.listen(0, '127.0.0.1', resolve))
  const { port } = probe.address() as AddressInfo
  await new Promise((resolve) => probe.close(resolve))
  return port
}
