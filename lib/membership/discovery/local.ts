import { randomBytes } from 'node:crypto'
import {
  closeSync,
  constants,
  fstatSync,
  lstatSync,
  mkdirSync,
  openSync,
  readFileSync,
  readdirSync,
  readlinkSync,
  unlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { clearInterval, setInterval } from 'node:timers'
import { attempt } from '../../base/attempt.js'
import { type Endpoint, parseEndpoint } from '../../base/endpoint.js'
import { GyreError, describeSystemError } from '../../base/error.js'
import { restorePrivateMode } from '../../files/private-mode.js'
import type { Discovery, Found } from './discovery.js'

/** How often a member renews its entry, and restores it if a cleaner of /tmp has removed it. */
const RENEW_MS = 5_000
/**
 * The age at which an entry is stale even though its process id exists, because the id may have been
 * reused. This is less than the default `joinTimeoutMs`, so a stale entry cannot make a join fail.
 */
const EXPIRY_MS = 25_000
const SUFFIX = '.member'

/** The contents of an entry file. */
interface Entry {
  readonly id: string
  readonly endpoint: Endpoint
  readonly pid: number
  /** Identifies the namespace in which `pid` is valid, because containers can share a folder. */
  readonly pidNamespace?: string | undefined
}

/** The properties of the host that tests replace. */
interface LocalHost {
  readonly tmp: string
  /** The user that owns the entries. Windows has no user ids, but gives each user a private `tmp`. */
  readonly uid: number | undefined
  readonly renewMs: number
}

/**
 * Creates a discovery source for the processes that the same user runs on this host under the same
 * application name. Each member keeps one file in a private folder, `$TMPDIR/gyre-UID/NAME`. A member
 * writes its file before it reads the others, so of any two members, at least one finds the other.
 * @throws GyreError `BAD_ENDPOINT` if the name is invalid, or `SEEDS_UNREADABLE` if the folder is
 * not usable. Without the folder, each process would form its own cluster.
 */
export function localSeeds(name: string, host: Partial<LocalHost> = {}): Discovery {
  if (!/^[a-z][a-z0-9_-]{0,63}$/.test(name)) {
    const expected =
      'local:NAME, where NAME is an application name in lower case, such as local:shop'
    throw new GyreError(
      'BAD_ENDPOINT',
      `expected ${expected}, got ${JSON.stringify(`local:${name}`)}`,
    )
  }
  const { tmp, uid, renewMs } = {
    tmp: tmpdir(),
    uid: process.geteuid?.(),
    renewMs: RENEW_MS,
    ...host,
  }
  const base = resolve(tmp, `gyre-${uid ?? 'user'}`)
  const folder = join(base, name)
  const pidNamespace = attempt(() => readlinkSync('/proc/self/ns/pid'))

  /** Runs `work` after creating and checking the folder, which may have been removed or replaced. */
  const inFolder = <T>(work: () => T): T => {
    try {
      for (const path of [base, folder]) makePrivateFolder(path, uid)
      return work()
    } catch (cause) {
      const advice = `remove ${base}, or set TMPDIR to a writable folder for all processes of the application`
      const message = `seed local:${name}: cannot use ${folder}: ${describeSystemError(cause)}; ${advice}`
      throw new GyreError('SEEDS_UNREADABLE', message, { cause })
    }
  }
  inFolder(() => {})

  return {
    async find(): Promise<Found> {
      try {
        const ids = new Map<Endpoint, string[]>()
        for (const file of inFolder(() => readdirSync(folder))) {
          if (!file.endsWith(SUFFIX)) continue
          // Another process may remove or still be writing the entry.
          const entry = attempt(() => readEntry(join(folder, file), uid, pidNamespace))
          if (entry) ids.set(entry.endpoint, [...(ids.get(entry.endpoint) ?? []), entry.id])
        }
        return { endpoints: [...ids.keys()], failures: [], ids }
      } catch (error) {
        return { endpoints: [], failures: [error as GyreError] }
      }
    },
    announce(endpoint, id): () => void {
      const path = join(folder, randomBytes(8).toString('hex') + SUFFIX)
      const text = JSON.stringify({ id, endpoint, pid: process.pid, pidNamespace })
      const write = (): void => writeFileSync(path, text, { flag: 'wx', mode: 0o600 })
      const renew = (): void => {
        try {
          utimesSync(path, new Date(), new Date())
        } catch {
          write()
        }
      }
      inFolder(write)
      // If a renewal fails because of the folder, `find` reports the same error.
      const timer = setInterval(() => attempt(() => inFolder(renew)), renewMs).unref()
      return () => {
        clearInterval(timer)
        attempt(() => unlinkSync(path))
      }
    },
  }
}

/** Creates a folder if it is missing, and throws unless only the user `uid` has access to it. */
function makePrivateFolder(path: string, uid: number | undefined): void {
  try {
    mkdirSync(path, { mode: 0o700 })
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
  }
  const stats = lstatSync(path)
  if (!stats.isDirectory()) throw new Error(`${path} is a symbolic link or a file`)
  if (uid === undefined) return
  if (stats.uid !== uid) throw new Error(`${path} belongs to another user (uid ${stats.uid})`)
  if (restorePrivateMode(path, stats, 'folder') !== undefined)
    throw new Error(`other users have access to ${path}`)
}

/** Returns the entry in a file, unless it is foreign or stale. A stale entry is deleted. */
function readEntry(
  path: string,
  uid: number | undefined,
  pidNamespace: string | undefined,
): Entry | undefined {
  // If the temporary folder lacks the sticky bit, another user can swap the private folder after it
  // was checked. The owner of the open file is therefore checked as well.
  const fd = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK)
  try {
    const stats = fstatSync(fd)
    if (uid !== undefined && stats.uid !== uid) return undefined
    if (Math.abs(Date.now() - stats.mtimeMs) < EXPIRY_MS) {
      const entry = JSON.parse(readFileSync(fd, 'utf8')) as Entry
      if (entry.pidNamespace !== pidNamespace || isRunning(entry.pid)) {
        return { ...entry, endpoint: parseEndpoint(entry.endpoint) }
      }
    }
  } finally {
    closeSync(fd)
  }
  unlinkSync(path)
  return undefined
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'ESRCH'
  }
}
