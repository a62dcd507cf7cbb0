import { createServer } from 'node:http'
import { readJournal } from './entity-calls.js'
import { SocketClients } from './socket-clients.js'

const [WATCHED_KEY, ROOM_KEY] = ['k0', 'room']

/** Connects watchers and WebSockets to entities, and checks that neither misses a message. */
export function entityClients(run) {
  const { uses, gyre, limits } = run
  const watchers = new Map()
  const clients = new SocketClients(run)

  async function watch(member) {
    const watcher = { count: 0 }
    watchers.set(member, watcher)
    try {
      for await (const message of await member.local.journals.watch(WATCHED_KEY)) {
        const count = Number(message.replace('at ', ''))
        const isNext = message.startsWith('at ')
          ? count >= watcher.count
          : count === watcher.count + 1
        if (!isNext) run.fail('watcher gap', `"${message}" after ${watcher.count} on ${member}`)
        watcher.count = count
      }
      run.fail('watcher ended', `on ${member}`)
    } catch (error) {
      if (member.isServing || error.code !== 'CLOSED')
        run.fail(`watcher ${error.code}`, error.message)
    }
  }

  function open(member) {
    const { cluster, local } = member
    if (uses.watchers) void watch(member)
    if (!uses.sockets) return
    const upgrade = gyre.entitySockets(local.journals, {
      keyOf: gyre.pathPart(1),
      authorize: () => true,
    })
    const server = createServer().on('upgrade', upgrade).listen(8080)
    local.stop = gyre.gracefulStop(cluster, server, { timeoutMs: limits.timeoutMs })
  }

  async function verify() {
    if (uses.sockets) clients.verify(ROOM_KEY, await readJournal(run, ROOM_KEY))
    const { length } = await readJournal(run, WATCHED_KEY)
    const areCurrent = () => [...watchers.values()].every(({ count }) => count === length)
    await run.eventually('stale watcher', areCurrent, undefined, limits.timeoutMs)
  }

  return {
    open,
    load: () => uses.sockets && clients.start(ROOM_KEY),
    exited: (member) => watchers.delete(member),
    verify,
  }
}
