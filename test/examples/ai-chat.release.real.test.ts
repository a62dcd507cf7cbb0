import { once } from 'node:events'
import { type AddressInfo, type Socket, createServer } from 'node:net'
import { AbstractChat, type ChatState, DefaultChatTransport, type UIMessage } from 'ai'
import { joinCluster } from 'gyre'
import { Entity, entities } from 'gyre/entities'
import t, { type Test } from 'tap'
import { type ExampleProcess, startExample, stopExample } from '../support/example-process.js'
import { until } from '../support/until.js'

// Takes examples/ai-chat through faults, with real processes and the AI SDK's own client. Each fault
// occurs late in an answer of 6,000 words, while further words are arriving.

const WORDS = Array.from({ length: 6_000 }, (_, index) => `w${index} `)
const WORDS_BEFORE_FAULT = 5_000
const SEED = `local:ai-chat-${process.pid}`

/** One call of the model, which withholds its last word until `finish` is called. */
class Generation {
  readonly socket: Socket
  pid = 0
  private readonly unsent = WORDS.map((word) => `${word}\n`)

  constructor(socket: Socket) {
    const { unsent } = this
    const timer = setInterval(() => unsent.length > 1 && socket.write(unsent.shift()!), 20)
    this.socket = socket.on('error', () => {}).on('close', () => clearInterval(timer))
    socket.on('data', (pid) => (this.pid = Number(pid)))
    socket.write(unsent.splice(0, WORDS_BEFORE_FAULT).join(''))
  }

  finish(): void {
    if (this.socket.writable) this.socket.end(this.unsent.splice(0).join(''))
  }
}

let generations: Generation[] = []
const model = createServer((socket) => generations.push(new Generation(socket)))
await once(model.listen(0, '127.0.0.1').unref(), 'listening')
const processes = new Map<string, ExampleProcess>()
t.teardown(() => Promise.all([...processes.values()].map((one) => stopExample(one, 'SIGKILL'))))

async function start(id: string): Promise<void> {
  const worker = ['ai-chat/worker.js', '--model', 'test/examples/remote-model.js']
  const [file, ...flags] = id.startsWith('web') ? ['ai-chat/server.js'] : worker
  const env = { MODEL_PORT: String((model.address() as AddressInfo).port) }
  processes.set(id, await startExample(file, ['--id', id, '--seed', SEED, ...flags], env))
}

await Promise.all(['web-1', 'web-2', 'a', 'b'].map(start))
const cluster = await joinCluster({ bind: '127.0.0.1:0', seeds: [SEED] })
t.teardown(() => cluster.close())
const { ring } = entities(
  cluster,
  'chats',
  class extends Entity {
    state = {}
  },
  { host: false },
)

const apiOf = (web = 'web-1') => `http://127.0.0.1:${processes.get(web)!.ready.port}/chat`
const stop = (id: string, signal?: NodeJS.Signals) => stopExample(processes.get(id)!, signal)
const ownerOf = (key: string): string => ring.owner(key)!.member.id
const runner = () => [...processes].find(([, { child }]) => child.pid === generations[0].pid)![0]
const stored = async (id: string) => (await (await fetch(`${apiOf()}/${id}`)).json()) as UIMessage[]
const textsOf = (messages: UIMessage[]): string[] => {
  return messages.map(({ parts }) => parts.map((one) => ('text' in one ? one.text : '')).join(''))
}

/** Waits until the workers own their slots and have all their backups, as an orchestrator would. */
async function settle(workers: number): Promise<void> {
  await until(() => ring.status.settled && ring.status.shares.length === workers)
  await until(async () => {
    for await (const { status } of cluster.statuses()) {
      if (status?.adapters?.some(({ gauges }) => gauges?.slotsWithoutBackup)) return false
    }
    return true
  })
}

class Client extends AbstractChat<UIMessage> {
  async shows(word: number): Promise<void> {
    await until(() => {
      if (this.error) throw this.error
      return textsOf(this.messages).join().includes(WORDS[word])
    })
  }
}

/** Does what a page does when it loads. */
async function open(id: string, api = apiOf()): Promise<Client> {
  const state: ChatState<UIMessage> = {
    status: 'ready',
    error: undefined,
    messages: await stored(id),
    snapshot: (value) => structuredClone(value),
    pushMessage: (message) => void state.messages.push(message),
    popMessage: () => void state.messages.pop(),
    replaceMessage: (index, message) => void (state.messages[index] = message),
  }
  const prepareReconnectToStreamRequest = () => ({ api: `${apiOf()}/${id}/stream` })
  const transport = new DefaultChatTransport({ api, prepareReconnectToStreamRequest })
  return new Client({ id, state, transport })
}

async function ask(id: string, api?: string): Promise<Client> {
  generations = []
  const client = await open(id, api)
  void client.sendMessage({ text: 'Why?' })
  await client.shows(WORDS_BEFORE_FAULT)
  return client
}

async function resume(client: Client): Promise<Client> {
  void client.resumeStream()
  await until(() => client.status === 'streaming')
  return client
}

async function finish(t: Test, client: Client, calls = 1): Promise<void> {
  await until(() => {
    generations.at(-1)!.finish()
    return ['ready', 'error'].includes(client.status)
  })
  const isWhole = (all: UIMessage[]) => textsOf(all).join('|') === `Why?|${WORDS.join('')}`
  t.error(client.error)
  t.ok(isWhole(client.messages), 'the answer is shown whole and once')
  t.ok(isWhole(await stored(client.id)), 'the answer is stored whole and once')
  t.equal(generations.length, calls, 'the number of model calls')
}

/** Starts an answer, and then a worker that takes the chat over. */
async function askAndJoin(id: string): Promise<Client> {
  const { moves, loads } = ring.plan({ add: [{ id }] })
  let key = id
  while (!moves.some(({ slot, to }) => slot === ring.slotOf(key) && to === id)) key += '_'
  const client = await ask(key)
  await start(id)
  await settle(loads.size)
  await until(() => ownerOf(key) === id)
  return client
}

await settle(2)

t.test('an answer survives a reload', async (t) => {
  t.equal((await fetch(`${apiOf()}/reload/stream`)).status, 204)
  await (await ask('reload')).stop()
  const [late, rival] = [await open('reload'), await open('reload')]
  await rival.sendMessage({ text: 'Me too' })
  t.match(rival.error, { message: 'An answer is in progress.' })
  const client = await resume(await open('reload'))
  await finish(t, client)
  for (const one of [late, await open('reload')]) {
    await one.resumeStream()
    t.same(textsOf(one.messages), textsOf(client.messages), 'a finished answer can be resumed')
  }
})

t.test('an answer survives a kill of the web process', async (t) => {
  const client = await ask('web', apiOf('web-2'))
  await stop('web-2', 'SIGKILL')
  await until(() => client.status === 'error')
  await finish(t, await resume(client))
})

t.test('an answer survives a join that moves its chat', async (t) => {
  await finish(t, await askAndJoin('c'))
})

t.test('an answer survives a rolling restart of the workers', async (t) => {
  const client = await ask('deploy')
  const first = runner()
  const exits: Promise<void>[] = []
  for (const id of new Set([first, 'a', 'b', 'c'])) {
    exits.push(stop(id))
    // The runner hands over its slots, but exits only after the answer.
    if (id !== first) await exits.at(-1)
    await settle(2)
    await start(`${id}2`)
    await settle(3)
  }
  await finish(t, client)
  await Promise.all(exits)
  t.equal(processes.get(first)!.child.exitCode, 0)
})

for (const [place, joiner] of [['the owner'], ['another worker', 'd']]) {
  const begin = (name: string) => (joiner ? askAndJoin(`${joiner}-${name}`) : ask(name))

  t.test(`a stop stores every word that was shown, if ${place} runs the task`, async (t) => {
    const client = await begin('stop')
    t.equal(runner() === ownerOf(client.id), !joiner)
    await client.shows(WORDS_BEFORE_FAULT)
    await fetch(`${apiOf()}/${client.id}/stream`, { method: 'DELETE' })
    await until(() => client.status === 'ready' && generations[0].socket.closed)
    const history = await stored(client.id)
    const [, text] = textsOf(history)
    t.same(textsOf(client.messages), ['Why?', text])
    t.ok(WORDS.join('').startsWith(text) && text.includes(WORDS[WORDS_BEFORE_FAULT]))
    t.match(history, { length: 2, 1: { metadata: { status: 'stopped' } } })
    t.equal(generations.length, 1)
  })

  t.test(`an answer survives a kill of the runner, which is ${place}`, async (t) => {
    const client = await begin('kill')
    const workers = ring.status.shares.length
    t.equal(runner() === ownerOf(client.id), !joiner)
    await stop(runner(), 'SIGKILL')
    await until(() => generations.length > 1)
    await finish(t, client, 2)
    await settle(workers - 1)
  })
}
