// Code blocks in the documentation assume that certain variables and servers already exist. This
// file sets them up, and is preloaded for each block that needs real sockets.
import { createServer } from 'node:http'
import { once } from 'node:events'
import { joinCluster } from 'gyre'
import { memoryStore } from 'gyre/entities'

/** Starts an HTTP server on the loopback interface and returns its port. */
async function serve(handle) {
  const server = createServer(handle).listen(0, '127.0.0.1')
  await once(server, 'listening')
  return server.address().port
}

const text = 'tea'
const port = process.env.SERVICE_PORT
const cluster = await joinCluster({ id: 'api-1', meta: Buffer.from(`127.0.0.1:${port}`) })
// Fail the test on any fault, such as a lease store that does not respond.
cluster.on('fault', (error) => {
  throw error
})
const names = { cluster, text, body: text, id: 7, result: text, store: memoryStore() }
names.app = (_request, response) => response.end('the app answers')

// A minimal stand-in for an object store such as S3. It reports every object as missing and accepts
// every write.
names.url = `http://127.0.0.1:${await serve((request, response) => {
  response.writeHead(request.method === 'HEAD' ? 404 : 200).end()
})}/report`
names.signing = fetch

if (process.env.PGPORT !== undefined) {
  const { default: pg } = await import('pg')
  const client = new pg.Client()
  await client.connect()
  await client.query('create table if not exists jobs (id int, result text)')
  await client.end()
} else if (process.env.REDIS_URL !== undefined) {
  const { createClient } = await import('@redis/client')
  const client = await createClient({ url: process.env.REDIS_URL }).connect()
  names.evaluate = (script, keys, args) => client.eval(script, { keys, arguments: args })
}

const work = cluster.ring('work')
await work.settled()
await work.run('user 42', (own) => (names.own = own))
Object.assign(globalThis, names)

/**
 * Runs after the last line of a code block. It checks that the ring, the database store and the HTTP
 * server of the block are working, and then exits the process.
 */
globalThis.finish = async (ring, store) => {
  await ring?.settled()
  await store?.open({ type: 'carts', cluster }).load('ann')
  if (port !== undefined) {
    const response = await fetch(`http://127.0.0.1:${port}/ann/cart`)
    if ((await response.text()) !== 'the app answers') throw new Error(`HTTP ${response.status}`)
  }
  await cluster.leave()
  process.exit()
}
