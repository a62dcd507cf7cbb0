import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import t from 'tap'
import '../support/children.js'
import { freePort } from '../support/free-port.js'

/** Returns the URLs of the admin servers of two `node:cluster` workers that listen on `address`. */
async function urlsOfWorkers(address: string): Promise<string[]> {
  const args = ['test/observe/admin-workers.js', address]
  return JSON.parse((await promisify(execFile)(process.execPath, args)).stdout)
}

t.test('the workers of node:cluster can share a fixed admin port', async (t) => {
  const address = `127.0.0.1:${await freePort()}`
  t.same(await urlsOfWorkers(address), [`http://${address}/`, `http://${address}/`])
})

t.test('port 0 gives each worker of node:cluster an admin port of its own', async (t) => {
  const urls = await urlsOfWorkers('127.0.0.1:0')
  t.match(urls, [/^http:/, /^http:/])
  t.not(urls[0], urls[1])
})
