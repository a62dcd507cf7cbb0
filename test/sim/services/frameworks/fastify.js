import Fastify from 'fastify'
import { add, cluster } from './counters.js'

const app = Fastify({ logger: true }).post('/counts', ({ body }) => add(body.key))
await app.listen({ port: 3000 })
process.on('SIGTERM', () => app.close().then(() => cluster.leave()))
