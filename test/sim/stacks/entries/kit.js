// Every stack serves on `PORT` beside a gyre member. Its probe calls the same stack on the next node.
import { createServer } from 'node:http'
import { joinCluster } from 'gyre'

export const HOSTS = ['node-0', 'node-1', 'node-2']
export const HOST = process.env.HOSTNAME
export const INDEX = HOSTS.indexOf(HOST)
export const PORT = 3000
export const PEER = `${HOSTS[(INDEX + 1) % HOSTS.length]}:${PORT}`
export const PEER_URL = `http://${PEER}`

export const get = (path, init) =>
  fetch(PEER_URL + path, { signal: AbortSignal.timeout(5_000), ...init })

export async function post(path, body) {
  const headers = { 'content-type': 'application/json' }
  return (await get(path, { method: 'POST', body: JSON.stringify(body), headers })).json()
}

export function serveOk() {
  createServer((request, response) => request.resume().on('end', () => response.end('ok'))).listen(
    PORT,
  )
}

/** Responds to the test's requests with the result of `call`. */
export function probe(call) {
  createServer(async (request, response) => {
    response.end(JSON.stringify(await Promise.resolve().then(call).catch(String)))
  }).listen(80)
}

void joinCluster()
