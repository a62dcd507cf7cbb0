import { createHash } from 'node:crypto'
import express from 'express'

export function listener(sessions) {
  const app = express()
  app.post('/login', express.urlencoded(), (request, response) => {
    response.append('set-cookie', sessions.begin(request, request.body.user))
    response.redirect(303, '/me')
  })
  app.get('/me', (request, response) => {
    const visit = sessions.visit(request)
    if (visit === undefined) return response.sendStatus(401)
    response.cookie('seen', 'yes').cookie('theme', 'dark').json({ visit })
  })
  app.post('/upload', (request, response) => {
    const hash = createHash('sha256')
    request.on('data', (part) => void hash.update(part))
    request.on('end', () => void response.status(201).send(hash.digest('hex')))
  })
  app.get('/stream', (_request, response) => {
    response.type('text/event-stream').flushHeaders()
    let sent = 0
    const timer = setInterval(() => {
      response.write(`data: ${sent++}\n\n`)
      if (sent < 4) return
      clearInterval(timer)
      response.end()
    }, 200)
  })
  app.get('/healthz', (_request, response) => response.end())
  app.post('/slots/release', ({ query }, response) => response.end(sessions.release(query.slot)))
  app.post(
    '/slots/acquire',
    express.text({ type: () => true, limit: '64mb' }),
    (request, response) => {
      sessions.acquire(request.query.slot, typeof request.body === 'string' ? request.body : '')
      response.end()
    },
  )
  return app
}
