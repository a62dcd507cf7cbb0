// Implements the same small service in each web framework, as a `node:http` listener. The service
// responds with the length of the request body.
import { getRequestListener } from '@hono/node-server'
import 'reflect-metadata'
import { All, Controller, Req, Res } from '@nestjs/common'
import { NestFactory } from '@nestjs/core'
import express from 'express'
import Fastify from 'fastify'
import { Hono } from 'hono'
import Koa from 'koa'
import { WebSocketServer } from 'ws'

/**
 * Each function resolves with a listener that calls `count(path)` once for each request that it
 * handles.
 */
export const FRAMEWORKS = {
  async node(count) {
    return async (request, response) => {
      let length = 0
      for await (const part of request) length += part.length
      await count(request.url)
      response.end(String(length))
    }
  },
  async express(count) {
    const app = express()
    app.use(express.raw({ type: () => true, limit: '64mb' }))
    app.use((request, response) => {
      const answer = () => response.send(String(request.body?.length ?? 0))
      return count(request.originalUrl).then(answer)
    })
    return app
  },
  async fastify(count) {
    const app = Fastify({ bodyLimit: 2 ** 26, exposeHeadRoutes: false })
    app.removeAllContentTypeParsers()
    app.addContentTypeParser('*', { parseAs: 'buffer' }, (_request, body, done) => done(null, body))
    app.all('*', (request) => {
      return count(request.url).then(() => String(request.body?.length ?? 0))
    })
    await app.ready()
    return app.routing
  },
  async koa(count) {
    const app = new Koa()
    app.use(async (context) => {
      let length = 0
      for await (const part of context.req) length += part.length
      await count(context.originalUrl)
      context.body = String(length)
    })
    return app.callback()
  },
  async hono(count) {
    const app = new Hono()
    app.all('*', async (context) => {
      const body = await context.req.arrayBuffer()
      await count(new URL(context.req.url).pathname)
      return context.text(String(body.byteLength))
    })
    return getRequestListener(app.fetch)
  },
  async nest(count) {
    class BodyLengthController {
      async all(request, response) {
        await count(request.originalUrl)
        response.send(String(request.body?.length ?? 0))
      }
    }
    // Apply the decorators by hand, because this file is plain JavaScript.
    const { prototype } = BodyLengthController
    All('*path')(prototype, 'all', Object.getOwnPropertyDescriptor(prototype, 'all'))
    Req()(prototype, 'all', 0)
    Res()(prototype, 'all', 1)
    Controller()(BodyLengthController)
    const service = { module: BodyLengthController, controllers: [BodyLengthController] }
    const nest = await NestFactory.create(service, { logger: false, bodyParser: false })
    nest.use(express.raw({ type: () => true, limit: '64mb' }))
    await nest.init()
    return nest.getHttpAdapter().getInstance()
  },
}

/**
 * Services that respond with 'state' to `POST /slots/acquire`, each with the most lenient routing
 * that its framework offers.
 */
export const ROUTED = {
  async express() {
    return express().post('/slots/acquire', (_request, response) => void response.send('state'))
  },
  async 'express, mounted'() {
    const slots = express.Router().use('/acquire', (_, response) => void response.send('state'))
    return express().use('/slots', slots)
  },
  async fastify() {
    const slashes = { ignoreTrailingSlash: true, ignoreDuplicateSlashes: true }
    const routerOptions = { ...slashes, caseSensitive: false, useSemicolonDelimiter: true }
    const app = Fastify({ routerOptions })
    app.post('/slots/acquire', async () => 'state')
    await app.ready()
    return app.routing
  },
  async hono() {
    const app = new Hono({ strict: false })
    app.post('/slots/acquire', (context) => context.text('state'))
    return getRequestListener(app.fetch)
  },
  async 'node, with URL'() {
    return ({ url }, response) => {
      const place = URL.canParse(url, 'http://x') ? new URL(url, 'http://x').pathname : ''
      response.end(decodeURIComponent(place) === '/slots/acquire' ? 'state' : 'none')
    }
  },
}

/**
 * Returns an upgrade handler that accepts WebSockets and echoes their messages, prefixed with `id`.
 */
export function echo(id) {
  const server = new WebSocketServer({ noServer: true })
  return (request, socket, head) => {
    server.handleUpgrade(request, socket, head, (client) => {
      client.on('message', (text) => client.send(`${id}: ${text}`))
    })
  }
}

/** Returns an Express app that mounts `onRing` at /api, behind a body parser. */
export function mounted(onRing, answer) {
  const app = express()
  app.use(express.json())
  app.use(express.urlencoded({ extended: true }))
  app.use('/api', onRing, answer)
  return app
}

/** Returns an Express app that mounts `listener` at `path`. */
export const under = (path, listener) => express().use(path, listener)
