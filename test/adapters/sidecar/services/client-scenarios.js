// Scenarios that a client runs against a service. Each returns a transcript with one line per
// status, header and body part.
import { createHash } from 'node:crypto'
import { Agent, request } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { WebSocket } from 'ws'

const connections = new Agent({ keepAlive: true })
/** Interval between two server-sent events. */
const EVENT_MS = 200
/**
 * Headers that are not compared. They either depend on the connection or the time, or are set by
 * the agent when it uses `key: session`.
 */
const IGNORED_HEADERS = /^(connection|keep-alive|date|transfer-encoding|set-cookie: gyre-key=)/

/**
 * An HTTP client that stores cookies. It logs in at the first URL and sends all later requests to
 * the second.
 */
export class SessionClient {
  #place
  #next
  #cookies = new Map()

  constructor([first, next = first]) {
    this.#place = first
    this.#next = next
  }

  /**
   * Sends a request, and resolves with three fields. `status` is the status code, `lines` holds the
   * status and header lines, and `parts` holds the body chunks with their arrival times in
   * milliseconds.
   */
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
    lines.push(...shown.filter((line) => !IGNORED_HEADERS.test(line)).toSorted())
    // Mask the session id and the server address, which differ between runs.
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

  /** Opens a WebSocket with the session cookie. */
  socket() {
    const place = this.#place.replace('http', 'ws')
    return new WebSocket(`${place}/socket`, ['chat'], { headers: { cookie: this.cookie } })
  }

  /** Sets the base URL for later requests. */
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

/** Logs in, and then visits a page both with and without the session cookie. */
async function login(places) {
  const client = new SessionClient(places)
  const seen = [
    await client.login(),
    await client.ask('GET', '/me'),
    await client.ask('GET', '/me'),
  ]
  seen.push(await new SessionClient(places).ask('GET', '/me'), await client.ask('HEAD', '/me'))
  return seen.map(textOf).join('\n')
}

/** Uploads 2 MB in three ways: with a content length, chunked, and with `Expect: 100-continue`. */
async function upload(places) {
  const client = new SessionClient(places)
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

/**
 * Reads a stream of server-sent events, and records the arrival time of each event as a multiple of
 * `EVENT_MS`.
 */
async function stream(places) {
  const client = new SessionClient(places)
  await client.login()
  const { lines, parts } = await client.ask('GET', '/stream')
  const events = parts.map(({ text, ms }) => `${Math.round(ms / EVENT_MS)}: ${text}`)
  return [...lines, ...events].join('\n')
}

/** Exchanges short and long messages, a ping and a closing handshake over a WebSocket. */
async function socket(places) {
  const client = new SessionClient(places)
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
    // Send the ping only after the last echo, because some services send the pong ahead of pending
    // messages.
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

export const SCENARIOS = { login, upload, stream, socket }
