import { Agent, request } from 'node:http'

export interface Reply {
  readonly status: number
  readonly body: string
}

export const agent: Agent = new Agent({ keepAlive: true })
/** Sends one HTTP request to a local server, and resolves with the status and the complete body. */
export function ask(
  port: number,
  method: string,
  path: string,
  body?: string | AsyncIterable<Buffer>,
  headers: Record<string, string> = {},
): Promise<Reply> {
  return new Promise((resolve, reject) => {
    // For a DELETE request, Node.js uses chunked encoding only if the Transfer-Encoding header is
    // set explicitly.
    const isStream = typeof body === 'object' && method !== 'GET'
    const framed = isStream ? { ...headers, 'transfer-encoding': 'chunked' } : headers
    const out = request({ port, method, path, headers: framed, agent }, (answer) => {
      let text = ''
      answer.on('data', (part) => void (text += String(part)))
      answer.on('error', reject)
      answer.on('end', () => resolve({ status: answer.statusCode as number, body: text }))
    })
    out.on('error', reject)
    if (body === undefined || typeof body === 'string') out.end(body)
    else {
      void (async () => {
        for await (const part of body) out.write(part)
        out.end()
      })()
    }
  })
}
