import autoload from '@fastify/autoload'
import Fastify from 'fastify'
import { get, HOST, PORT, probe } from './kit.js'

await Fastify({ logger: true })
  .register(autoload, { dir: `${import.meta.dirname}/routes` })
  .listen({ port: PORT, host: HOST })
probe(async () => (await get('/')).json())
