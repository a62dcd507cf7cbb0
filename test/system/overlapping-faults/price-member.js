// A host or a web process with the default timing: `node price-member.js ID BIND SEEDS`. A member
// whose id is "web" hosts nothing.
import { joinCluster } from 'gyre'
import { Entity, entities, memoryStore } from 'gyre/entities'
import { serveCommands } from '../../support/serve-commands.js'

const [id, bind, seeds] = process.argv.slice(2)
const KEYS = Array.from({ length: 30 }, (_, index) => `price-${index}`)
/** The latest message of each key's watcher, or the reason why the watcher has ended. */
const shown = []

class Price extends Entity {
  state = 0
  raise() {
    this.broadcast(String(++this.state))
    return this.state
  }
  onConnect(socket) {
    socket.send(String(this.state))
  }
}

async function start() {
  const logger = { info() {}, warn() {}, error() {} }
  const cluster = await joinCluster({
    id,
    bind,
    seeds: seeds.split(','),
    logger,
    unencrypted: 'allow',
  })
  return {
    cluster,
    prices: entities(cluster, 'prices', Price, { store: memoryStore(), host: id !== 'web' }),
  }
}

async function follow(messages, at) {
  try {
    for await (shown[at] of messages);
    shown[at] = 'ended'
  } catch (error) {
    shown[at] = error.code
  }
}

const COMMANDS = {
  instance: ({ cluster }) => cluster.instance,
  obstacles({ cluster, prices }, instances) {
    const isWhole = cluster.members.length === instances.length && cluster.readiness().ready
    return isWhole && prices.ring.status.settled ? [] : ['the cluster is forming']
  },
  async watch({ prices }) {
    for (const [at, key] of KEYS.entries()) void follow(await prices.watch(key), at)
  },
  raise({ prices }) {
    const calls = KEYS.map((key) => prices.get(key).raise())
    return Promise.all(calls.map((call) => call.catch(({ code }) => code)))
  },
  shown: () => shown,
}

const started = start()
serveCommands(async (command, args) => COMMANDS[command](await started, ...args))
