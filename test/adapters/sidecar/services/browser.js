// The scenarios of client-scenarios.js, run by a page in Chromium. Each scenario returns a
// transcript of what the page saw.
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { chromium } from 'playwright-core'

const CHROMIUM = '/usr/bin/chromium'
export const hasBrowser = () => existsSync(CHROMIUM)

let launched
/**
 * Logs in at the first URL in a fresh browser context, and then runs `work` on a page from the last
 * URL.
 */
async function withPage(places, work) {
  launched ??= chromium.launch({ executablePath: CHROMIUM, args: ['--no-sandbox'] })
  const context = await (await launched).newContext()
  const page = await context.newPage()
  try {
    await page.goto(`${places[0]}/healthz`)
    const body = 'user=ann'
    const headers = { 'content-type': 'application/x-www-form-urlencoded' }
    const login = await page.evaluate(
      async (sent) => {
        const { redirected, status, url } = await fetch('/login', sent)
        return [redirected, status, new URL(url).pathname, document.cookie].join(' ')
      },
      { method: 'POST', headers, body },
    )
    await page.goto(`${places.at(-1)}/healthz`)
    return await work(page, login)
  } finally {
    await context.close()
  }
}

const inPage = (run) => (places) => {
  return withPage(places, async (page, login) => `${login}\n${await page.evaluate(run)}`)
}

/**
 * Makes a browser page send requests and keep a WebSocket open until the signal aborts. Resolves
 * with the failures.
 */
export function visitInPage(place, signal) {
  return withPage([place], async (page) => {
    const visiting = page.evaluate(async () => {
      const failures = []
      const connect = (refusals) => {
        const socket = new WebSocket(`${location.origin.replace('http', 'ws')}/socket`, ['chat'])
        let isOpen = false
        socket.addEventListener('open', () => void (isOpen = true))
        socket.addEventListener('close', ({ code }) => {
          if (isOpen && code !== 1012) failures.push(`a socket closes with ${code}`)
          if (!isOpen && refusals === 5) failures.push('a socket cannot be opened again')
          setTimeout(connect, 100, isOpen ? 0 : refusals + 1)
        })
      }
      connect(0)
      // Counting starts at 2 because the redirect after the login was the first visit.
      for (let visits = 2; !globalThis.isOver; visits++) {
        const text = await fetch('/me').then((answer) => answer.text(), String)
        if (text !== `{"visit":"ann ${visits}"}`) failures.push(`visit ${visits}: ${text}`)
        const sent = { method: 'POST', body: 'part' }
        const status = await fetch('/upload', sent).then((answer) => answer.status, String)
        if (status !== 201) failures.push(`upload: ${status}`)
      }
      return failures
    })
    if (!signal.aborted) await once(signal, 'abort')
    await page.evaluate(() => void (globalThis.isOver = true))
    return visiting
  })
}

export const BROWSER = {
  login: inPage(async () => (await fetch('/me')).text()),
  upload: inPage(async () => {
    const body = new Blob([new Uint8Array(2_000_000).fill(7)])
    const answer = await fetch('/upload', { method: 'POST', body })
    return `${answer.status} ${await answer.text()}`
  }),
  stream: inPage(() => {
    const events = new EventSource('/stream')
    const seen = []
    let from = 0
    events.addEventListener('open', () => void (from = performance.now()))
    events.addEventListener('message', ({ data }) => {
      seen.push(`${Math.round((performance.now() - from) / 200)}: ${data}`)
    })
    return new Promise((resolve) => {
      events.addEventListener('error', () => {
        events.close()
        resolve(seen.join('\n'))
      })
    })
  }),
  socket: inPage(() => {
    const socket = new WebSocket(`${location.origin.replace('http', 'ws')}/socket`, ['chat'])
    socket.binaryType = 'arraybuffer'
    const seen = []
    socket.addEventListener('open', () => {
      seen.push(socket.protocol)
      socket.send('Köln')
      socket.send(new Uint8Array(500_000))
    })
    socket.addEventListener('message', ({ data }) => {
      seen.push(typeof data === 'string' ? data : data.byteLength)
      if (seen.length === 3) socket.send('bye')
    })
    return new Promise((resolve) => {
      socket.addEventListener('close', ({ code, reason, wasClean }) => {
        resolve([...seen, code, reason, wasClean].join('\n'))
      })
    })
  }),
}
