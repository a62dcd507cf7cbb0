import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { WebSocket } from 'ws'
import '../support/children.js'
import { newKey } from '../../lib/index.js'
import { freePort } from '../support/free-port.js'
import { rounds } from '../support/rounds.js'
import { until } from '../support/until.js'
import { echoRequest, echoSocket } from './echo.js'
import { built, nameOf, PREVIOUS_RELEASE } from './releases.js'

// Updates members with and without keys and rolls them back, while they forward requests and WebSockets. Each successor
// listens on the ports of its predecessor.

interface Place {
  readonly id: string
  readonly bind: string
  readonly seeds: string
  readonly key: string
  readonly port: number
}

/** Returns a function that gives the arguments of `node` for a build. */
type Program = (t: Test, place: Place, dir: string) => Promise<(build: string) => string[]>

const IDS = [...'abc']
const SERVICE_RESTART = 1012

const webService: Program = async (_t, { id, bind, seeds, key, port }) => {
  const args = [id, bind, seeds, key, `${port}`, `${await freePort()}`]
  return (build) => ['test/released/web-member.js', build, ...args]
}

const sidecar: Program = async (t, { id, bind, seeds, key, port }, dir) => {
  const server = createServer(echoRequest(id)).on('upgrade', echoSocket(id))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const service = { url, listen: `127.0.0.1:${port}`, key: 'path 1', slots: 16 }
  const [config, keyFile] = [join(dir, `${id}.yaml`), join(dir, `${id}.key`)]
  writeFileSync(keyFile, key, { mode: 0o600 })
  const settings = {
    id,
    bind,
    seed: seeds.split(','),
    ...(key && { 'key-file': keyFile }),
    service,
  }
  writeFileSync(config, JSON.stringify(settings))
  return (build) => [join(build, 'dist/lib/cli/main.js'), 'agent', '--config', config]
}

async function post(url: string, bytes: number): Promise<string> {
  const sent = request(url, { method: 'POST', agent: false }).end(Buffer.alloc(bytes))
  const [response] = await once(sent, 'response')
  return text(response)
}

/** A handoff closes a socket with 1012, after which the client reconnects, as the manual requires. */
function chat(url: string, bytes: number): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = new WebSocket(url).on('error', reject)
    const reconnect = (code: number): void =>
      resolve(code === SERVICE_RESTART ? chat(url, bytes) : `closed with ${code}`)
    socket.on('close', reconnect).on('open', () => socket.send(Buffer.alloc(bytes)))
    socket.on('message', (data) => {
      resolve(String(data))
      socket.off('close', reconnect).close()
    })
  })
}

/** A large body is sent only after an acknowledgement, which only a recognised peer receives. */
const CLIENTS = [
  ['a small POST', post, 10],
  ['a large POST', post, 100_000],
  ['a WebSocket', chat, 10],
] as const

t.setTimeout(300_000)
t.jobs = 2
for (const [name, program, key] of [
  ['web services', webService, newKey()],
  ['sidecars', sidecar, newKey()],
  ['web services without keys', webService, ''],
  ['sidecars without keys', sidecar, ''],
].slice(0, rounds(4, 3))) {
  const title = `${name} of ${nameOf(PREVIOUS_RELEASE)} are updated and rolled back without a failed request`
  t.test(title, { timeout: 240_000 }, async (t) => {
    const [dir, old] = [t.testdir(), built(PREVIOUS_RELEASE)]
    const binds: string[] = []
    for (const _ of IDS) binds.push(`127.0.0.1:${await freePort()}`)
    const members = []
    for (const [n, id] of IDS.entries()) {
      const place = { id, bind: binds[n], seeds: binds.join(), key, port: await freePort() }
      const argsOf = await program(t, place, dir)
      members.push({ ...place, argsOf, isInService: false, inFlight: 0, stop: async () => {} })
    }
    const start = async (member, build: string): Promise<void> => {
      const child = spawn(process.execPath, member.argsOf(build))
      t.teardown(() => child.kill('SIGKILL'))
      let output = ''
      for (const out of [child.stdout, child.stderr]) out.on('data', (part) => (output += part))
      await until(() => output.includes('is ready at')).catch(() =>
        Promise.reject(new Error(output)),
      )
      member.isInService = true
      member.stop = async () => {
        member.isInService = false
        await until(() => member.inFlight === 0)
        child.kill('SIGTERM')
        t.same(await once(child, 'exit'), [0, null], `${member.id} has stopped`)
      }
    }
    await Promise.all(members.map((member) => start(member, old)))

    const failures: string[] = []
    /** The combinations of a client, its entry and the owner that have succeeded since the last restart. */
    const routes = new Set<string>()
    const finished = new AbortController()
    t.teardown(() => finished.abort())
    const clients = CLIENTS.map(async ([client, send, bytes]) => {
      for (let sent = 0; !finished.signal.aborted; sent++, await sleep(20)) {
        const entry = members[sent % members.length]
        if (!entry.isInService) continue
        entry.inFlight++
        const url = `http://127.0.0.1:${entry.port}/user-${Math.floor(sent / members.length)}`
        const response = await send(url, bytes).catch(String)
        entry.inFlight--
        const [owner, size] = response.split(' ')
        if (size === `${bytes}`) routes.add(`${client} ${entry.id} ${owner}`)
        else failures.push(`${client} through ${entry.id}: ${response}`)
      }
    })
    const useEveryRoute = async (): Promise<void> => {
      routes.clear()
      await until(() => failures.length > 0 || routes.size === CLIENTS.length * IDS.length ** 2)
    }

    await useEveryRoute()
    for (const build of [process.cwd(), old]) {
      for (const member of members) {
        await member.stop()
        await start(member, build)
        await useEveryRoute()
      }
    }
    finished.abort()
    await Promise.all(clients)
    t.same(failures, [])
  })
}
