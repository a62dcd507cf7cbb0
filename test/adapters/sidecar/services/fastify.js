import { createHash } from 'node:crypto'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import Fastify from 'fastify'

export async function listener(sessions) {
  const app = Fastify()
  // Disable body parsing, so that the handlers receive request bodies as streams.
  app.removeAllContentTypeParsers()
  app.addContentTypeParser('*', (_request, body, done) => done(null, body))
  app.post('/login', async ({ raw, body }, reply) => {
    const user = new URLSearchParams(await text(body)).get('user')
    return reply.header('set-cookie', sessions.begin(raw, user)).redirect('/me', 303)
  })
  app.get('/me', ({ raw }, reply) => {
    const visit = sessions.visit(raw)
    if (visit === undefined) return reply.code(401).send()
    return reply.header('set-cookie', ['seen=yes', 'theme=dark']).send({ visit })
  })
  app.post('/upload', async ({ body }, reply) => {
    const hash = createHash('sha256')
    for await (const part of body) hash.update(part)
    return reply.code(201).send(hash.digest('hex'))
  })
  app.get('/stream', (_request, reply) => {
    const events = async function* () {
      for (let i = 0; i < 4; i++) {
        await sleep(200)
        yield `data: ${i}\n\n`
      }
    }
    return reply.type('text/event-stream').send(Readable.from(events()))
  })
  app.get('/healthz', () => 'well')
  app.post('/slots/release', ({ query }) => sessions.release(query.slot))
  app.post('/slots/acquire', async ({ query, body }) => {
    sessions.acquire(query.slot, body && (await text(body)))
    return ''
  })
  await app.ready()
  return app.routing
}
