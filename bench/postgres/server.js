// Starts a durable PostgreSQL server, and measures the CPU time of processes.
import { readdirSync, readFileSync } from 'node:fs'
import pg from 'pg'
import { noPostgres, startPostgres } from '../../test/support/postgres.js'
import { until } from '../../test/support/until.js'

/** A checkpoint would fall into the round of one system, although all systems have caused it. */
const SETTINGS = {
  fsync: 'on',
  max_connections: 400,
  max_wal_size: '8GB',
  checkpoint_timeout: '1h',
}
const IS_SYNCHRONOUS = "select from pg_stat_replication where sync_state = 'sync'"

/** Returns undefined if the process has exited. */
function readProcessFile(path) {
  try {
    return readFileSync(`/proc/${path}`, 'utf8')
  } catch {
    return undefined
  }
}

/** Returns the CPU time of all threads of a process in microseconds. */
export function cpuMicrosOf(pid) {
  return readdirSync(`/proc/${pid}/task`).reduce((sum, task) => sum + threadMicros(pid, task), 0)
}

const threadMicros = (pid, task = pid) => {
  return parseInt(readProcessFile(`${pid}/task/${task}/schedstat`) ?? '0') / 1_000
}

/** Returns the CPU time of a server's background processes and of one database's sessions, by pid. */
function readServerCpu({ dir }, database) {
  const parent = parseInt(readFileSync(`${dir}/data/postmaster.pid`, 'utf8'))
  const pids = readProcessFile(`${parent}/task/${parent}/children`).trim().split(' ')
  const own = pids.filter((pid) => {
    const title = readProcessFile(`${pid}/cmdline`) ?? ''
    const isBackground = !/127\.0\.0\.1|autovacuum worker/.test(title) || /walsender/.test(title)
    return isBackground || title.includes(` ${database} 127.0.0.1`)
  })
  return own.map((pid) => [pid, threadMicros(pid)])
}

/** The server gives each system its own database, so that the idle work of the others is not counted. */
export async function withServer({ standby }, use) {
  if (noPostgres) throw new Error(`cannot run the benchmark (${noPostgres}); install PostgreSQL`)
  const servers = [await startPostgres(undefined, SETTINGS)]
  const [{ url }] = servers
  const admin = new pg.Pool({ connectionString: url }).on('error', () => {})
  let databases = 0
  const createDatabase = async () => {
    const name = `system${databases++}`
    await admin.query(`create database ${name}`)
    const read = () => new Map(servers.flatMap((server) => readServerCpu(server, name)))
    /** Returns a function that returns the CPU time in microseconds since this call. */
    const startMeter = () => {
      const before = read()
      return () => [...read()].reduce((sum, [pid, time]) => sum + time - (before.get(pid) ?? 0), 0)
    }
    return { url: url.replace(/\w+$/, name), startMeter }
  }
  try {
    if (standby) {
      servers.push(await startPostgres(servers[0], SETTINGS))
      await admin.query("alter system set synchronous_standby_names = '*'")
      await admin.query('select pg_reload_conf()')
      await until(async () => (await admin.query(IS_SYNCHRONOUS)).rowCount > 0, 60_000)
    }
    const [{ server_version: version }] = (await admin.query('show server_version')).rows
    return await use({ createDatabase, name: `PostgreSQL ${version.split(' ')[0]}` })
  } finally {
    await admin.end()
    await Promise.all(servers.map((server) => server.stop()))
  }
}
