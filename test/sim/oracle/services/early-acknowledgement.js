// The server responds before it has saved the data, and is killed as soon as the response has left.
import { appendFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { call, FILE, IS_FIXED, listen, roles } from './kit.js'

async function save() {
  for (let line = 0; line < 200; line++) await appendFile(FILE, '\n')
}

async function handle(request, response) {
  const saving = save()
  if (IS_FIXED) await saving
  response.end('saved', () => process.kill(process.pid, 'SIGKILL'))
}

roles({
  server: () => listen(createServer(handle)),
  client: async () => console.log(await call('/')),
})
