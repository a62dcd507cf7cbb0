import { once } from 'node:events'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'

/**
 * Starts a stand-in for a customer's server on loopback, and returns its URL. It prints each request.
 * If the body is an error status, such as 410, it responds with that status. It responds with 429 only
 * once for each webhook, and requests a retry after five seconds.
 */
export async function startReceiver() {
  const throttled = new Set()
  const server = createServer(async (request, response) => {
    const id = request.headers['webhook-id']
    const body = await text(request).catch(() => '')
    await sleep(200)
    const status = /^[45]\d\d$/.test(body) && !throttled.delete(id) ? Number(body) : 200
    if (status === 429) throttled.add(id)
    console.log(JSON.stringify({ received: id, path: request.url, body, status }))
    response.writeHead(status, status === 429 ? { 'retry-after': '5' } : {}).end()
  })
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  return `http://127.0.0.1:${server.address().port}/`
}
