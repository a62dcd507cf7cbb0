import { serve } from '@hono/node-server'
import { Hono } from 'hono'
import { add, cluster } from './counters.js'

const app = new Hono().post('/counts', async (c) => c.json(await add((await c.req.json()).key)))
const server = serve({ fetch: app.fetch, port: 3000 })
process.on('SIGTERM', () => server.close(() => cluster.leave()))
