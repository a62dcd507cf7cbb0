// Concurrent updates read a file before any of them has written it.
import { readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { call, FILE, IS_FIXED, listen, roles, verdict } from './kit.js'

const read = async () => Number(await readFile(FILE, 'utf8'))
const increment = async () => writeFile(FILE, String((await read()) + 1))
let queue = Promise.resolve()
const update = IS_FIXED ? () => (queue = queue.then(increment)) : increment

async function handle(request, response) {
  await Promise.all(Array.from({ length: 9 }, update))
  response.end((await read()) === 9 ? 'keeps all updates' : 'loses updates')
}

roles({
  server: () => listen(createServer(handle)),
  client: async () => verdict(await call('/')),
})
