// What a client does with a service, each as the text of all that it has seen: one line for each answer, header and part.
import { createHash } from 'node:crypto'
import { Agent, request } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { WebSocket } from 'ws'

const connections = new Agent({ keepAlive: true })
/** Time between two events of a stream. */
const EVENT_MS = 200
/** Headers that are of one connection, of one moment, or of the agent (`key: session`). */
const PASSING = /^(connection|keep-alive|date|transfer-encoding|set-cookie: gyre-key=)/

/** A browser: it logs in at one place, and asks another one from then on. */
export class Client {
  #place
  #next
  #cookies = new Map()

  constructor([first, next = first]) {
    this.#place = first
    this.#next = next
  }

  /** Resolves with `status`, all that came as `lines`, and the `parts` of the body, each with its time in ms. */
  async ask(method, path, { headers = {}, body } = {}) {
    const place = this.#place
    const sending = request(`${place}${path}`, {
      method,
      headers: { cookie: this.cookie, ...headers },
      agent: connections,
    })
    const lines = []
    sending.on('continue', () => void lines.push('100'))
    const answered = new Promise((resolve, reject) => {
      sending.on('response', resolve).on('error', reject)
    })
    if (headers.expect !== undefined) {
      sending.flushHeaders()
      await new Promise((resolve) => sending.once('continue', resolve))
    }
    for (const part of body ?? []) {
      sending.write(part)
      if (body.length > 1) await sleep(20)
    }
    sending.end()
    const answer = await answered
    const from = performance.now()
    const parts = []
    for await (const part of answer)
      parts.push({ text: String(part), ms: performance.now() - from })
    const { statusCode: status, statusMessage, rawHeaders } = answer
    const shown = rawHeaders.flatMap((name, i) => {
      return i % 2 === 0 ? [`${name.toLowerCase()}: ${rawHeaders[i + 1]}`] : []
    })
    this.#keep(shown)
    lines.push(`${status} ${statusMessage}`)
    lines.push(...shown.filter((line) => !PASSING.test(line)).toSorted())
    // Each session has its own id, and each place its own name.
    const masked = lines.map((line) => {
      return line.replace(/sid=[^;]+/, 'sid=…').replace(place, 'http://place')
    })
    return { status, lines: masked, parts }
  }

  async login() {
    const form = { 'content-type': 'application/x-www-form-urlencoded' }
    const answer = await this.ask('POST', '/login', { headers: form, body: ['user=ann'] })
    this.#place = this.#next
    return answer
  }

  /** Opens a WebSocket, as one who is logged in. */
  socket() {
    const place = this.#place.replace('http', 'ws')
    return new WebSocket(`${place}/socket`, ['chat'], { headers: { cookie: this.cookie } })
  }

  /** Moves to another place. */
  set place(place) {
    this.#place = place
  }

  get cookie() {
    return [...this.#cookies].map(([name, value]) => `${name}=${value}`).join('; ')
  }

  #keep(lines) {
    for (const line of lines) {
      const [, name, value] = /^set-cookie: ([^=]+)=([^;]*)/.exec(line) ?? []
      if (name !== undefined) this.#cookies.set(name, value)
    }
  }
}

const textOf = ({ lines, parts }) => [...lines, parts.map(({ text }) => text).join('')].join('\n')

/** A login, two visits under its cookie, and one of a client without a cookie. */
async function login(places) {
  const client = new Client(places)
  const seen = [
    await client.login(),
    await client.ask('GET', '/me'),
    await client.ask('GET', '/me'),
  ]
  seen.push(await new Client(places).ask('GET', '/me'), await client.ask('HEAD', '/me'))
  return seen.map(textOf).join('\n')
}

/** Two megabytes: at once, in parts of unknown number, and after asking whether they are wanted. */
async function upload(places) {
  const client = new Client(places)
  await client.login()
  const type = { 'content-type': 'application/octet-stream' }
  const part = Buffer.alloc(200_000, 'part')
  const whole = Buffer.concat(Array(10).fill(part))
  const length = { ...type, 'content-length': whole.length }
  const seen = [
    await client.ask('POST', '/upload', { headers: length, body: [whole] }),
    await client.ask('POST', '/upload', { headers: type, body: Array(10).fill(part) }),
    await client.ask('POST', '/upload', {
      headers: { ...length, expect: '100-continue' },
      body: [whole],
    }),
  ]
  return seen.map(textOf).join('\n')
}

/** The events of a stream, each with the interval in which it came. */
async function stream(places) {
  const client = new Client(places)
  await client.login()
  const { lines, parts } = await client.ask('GET', '/stream')
  const events = parts.map(({ text, ms }) => `${Math.round(ms / EVENT_MS)}: ${text}`)
  return [...lines, ...events].join('\n')
}

/** All that comes over a WebSocket, which says short and long things, and goodbye. */
async function socket(places) {
  const client = new Client(places)
  await client.login()
  const one = client.socket()
  const seen = []
  const closed = new Promise((resolve, reject) => {
    one.on('error', reject).on('close', (code, reason) => resolve(`close ${code} ${reason}`))
  })
  one.on('upgrade', ({ statusCode, headers }) => {
    const { upgrade, 'sec-websocket-protocol': protocol } = headers
    seen.push(`${statusCode} ${String(upgrade).toLowerCase()} ${protocol}`)
  })
  const said = ['hello', 'Köln', Buffer.alloc(300, 1), Buffer.alloc(500_000, 2)]
  let echoes = 0
  one.on('message', (data, isBinary) => {
    const hash = createHash('sha256').update(data).digest('hex')
    seen.push(`${isBinary ? 'binary' : 'text'} ${data.length} ${hash}`)
    // Some services answer a ping at once, whatever they are still sending.
    if (++echoes === said.length) one.ping('are you there?')
  })
  one.on('pong', (data) => {
    seen.push(`pong ${data}`)
    one.send('bye')
  })
  one.on('open', () => said.forEach((data) => one.send(data)))
  seen.push(await closed)
  return seen.join('\n')
}

export const THINGS = { login, upload, stream, socket }
