// The services that are judged by what their WebSocket clients receive. See service-run.js.
import assert from 'node:assert/strict'
import { io } from 'socket.io-client'
import { WebSocket } from 'ws'
import { ALL, NODES, assertRising, assertUnique, eventually } from './service-run.js'

const DELIVERY_MS = 500

/** Keeps a client connected to a node. Returns its connections, with the current one last. */
export function connect(node, path) {
  const connections = []
  function open() {
    const socket = new WebSocket(`ws://node-${node}:3000${path}`, { handshakeTimeout: 5_000 })
    const connection = { socket, sent: [], received: [] }
    connections.push(connection)
    socket.on('message', (data) => connection.received.push(JSON.parse(data)))
    socket.on('error', () => {}).on('close', () => setTimeout(open, 1_000))
  }
  open()
  return connections
}

/** Returns the messages that a connection of the chat shows, including the history. */
function shownBy({ received }) {
  return received.flatMap(({ history, message }) => history ?? message).map(({ id }) => Number(id))
}

export const SOCKET_SERVICES = {
  'socket.io': {
    file: 'test/sim/services/entries/socket-io.js',
    clients(world) {
      const seen = ALL.map(() => [])
      const options = { forceNew: true, transports: ['websocket'] }
      const clients = ALL.map((i) =>
        io(`http://node-${i}:3000`, options).on('said', (said) => seen[i].push(said)),
      )
      const gaps = []
      for (const client of clients) {
        const counts = new Map()
        client.on('connect', () => counts.clear())
        client.on('said', (_, origin, count) => {
          if (count !== (counts.get(origin) ?? count - 1) + 1) gaps.push(world.now)
          counts.set(origin, count)
        })
      }
      return {
        async act(n) {
          const client = clients[n % NODES]
          if (!client.connected) return false
          client.volatile.emit('say', { n, from: client.id })
          await world.sleep(DELIVERY_MS)
          return seen.every((events) => events.some((said) => said.n === n))
        },
        async verify() {
          // An old event could still arrive in a retransmission.
          await world.sleep(15_000)
          assert.deepEqual(gaps, [], 'a connected client has missed an event')
          for (const events of seen) {
            for (const sender of new Set(events.map(({ from }) => from))) {
              assertRising(events.filter(({ from }) => from === sender).map(({ n }) => n))
            }
          }
        },
      }
    },
  },

  // This example uses entity sockets.
  chat: {
    file: 'examples/chat/server.js',
    isInMemory: true,
    clients(world) {
      const clients = ALL.map((node) => connect(node, `/rooms/${world.seed}`))
      return {
        async act(n) {
          const { socket, sent } = clients[n % NODES].at(-1)
          if (socket.readyState !== WebSocket.OPEN) return false
          sent.push(n)
          socket.send(JSON.stringify({ id: `${n}`, text: '' }))
          await world.sleep(DELIVERY_MS)
          return clients.every((client) => shownBy(client.at(-1)).includes(n))
        },
        async verify() {
          const reader = connect(0, `/rooms/${world.seed}`)
          await eventually(world, () => assert.ok(reader.at(-1).received.length > 0))
          const { socket, received } = reader.at(-1)
          socket.send(JSON.stringify({ before: received[0].start }))
          const earlier = await eventually(world, () => received.find((one) => one.earlier).earlier)
          const history = shownBy({
            received: [{ history: earlier }, ...received.filter((one) => !one.earlier)],
          })
          assertUnique(history, 'the history repeats messages')
          for (const connection of clients.flat()) {
            assertRising(history.filter((n) => connection.sent.includes(n)))
            const shown = shownBy(connection)
            const start = connection.received[0]?.start ?? 0
            assert.deepEqual(shown, history.slice(start, start + shown.length))
          }
        },
      }
    },
  },

  presence: {
    file: 'examples/presence/server.js',
    clients(world) {
      const clients = ALL.map((node) => connect(node, `/?name=user-${node}`))
      const expected = JSON.stringify(
        ALL.map((node) => ({ name: `user-${node}`, at: [`node-${node}`] })),
      )
      return {
        async act(n) {
          const { socket, received } = clients[n % NODES].at(-1)
          if (socket.readyState !== WebSocket.OPEN) return false
          // Users come and go during the faults. Only a client that sends can notice a crashed host.
          if (n % 7 === 0 && world.now < 20_000) socket.close()
          else socket.ping()
          return JSON.stringify(received.at(-1)?.people) === expected
        },
      }
    },
  },
}
