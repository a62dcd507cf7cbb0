// The server decodes each chunk separately, although a chunk can end within a character.
import { createServer } from 'node:http'
import { call, IS_FIXED, listen, roles, verdict } from './kit.js'

const TEXT = 'ü€'.repeat(200_000)

function handle(request, response) {
  let text = ''
  if (IS_FIXED) request.setEncoding('utf8')
  request.on('data', (chunk) => (text += chunk))
  request.on('end', () => response.end(text === TEXT ? 'keeps the text' : 'corrupts the text'))
}

roles({
  server: () => listen(createServer(handle)),
  client: async () => verdict(await call('/', { method: 'POST', body: TEXT })),
})
