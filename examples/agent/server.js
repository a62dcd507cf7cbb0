// An assistant whose answers are streamed, can be stopped, and survive a crash. Start at least two
// processes, and open any of them in a browser:
//
//     node examples/agent/server.js --port 8071 --seed local:agent
//     node examples/agent/server.js --port 8072 --seed local:agent
//
// Each conversation is an entity (see agent.js), and the page shows which process owns it. Open the
// page on the other process, and kill the owner in the middle of an answer.
import { pathToFileURL } from 'node:url'
import { entities } from 'gyre/entities'
import { entitySockets } from 'gyre/entity-sockets'
import { pathPart } from 'gyre/http'
import { announceReady, join, leaveAndExit, listen, readOptions, readPage } from '../member.js'
import { Agent } from './agent.js'

const options = readOptions({ port: { type: 'string', default: '0' }, model: { type: 'string' } })
const { default: model } = await import(options.model ? pathToFileURL(options.model) : './model.js')
const cluster = await join(options)
const agents = entities(cluster, 'agents', Agent, { env: { model, member: cluster.id } })

const { server, port } = await listen(options.port)
const page = readPage(new URL('./page.html', import.meta.url))
server.on('request', (_request, response) => {
  response.writeHead(200, { 'content-type': 'text/html; charset=utf-8' }).end(page)
})
// A WebSocket connects to /agents/NAME. It sends a question, or an empty message to stop the answer.
server.on('upgrade', entitySockets(agents, { keyOf: pathPart(2), maxMessageBytes: 4_096 }))
await agents.ring.settled()
announceReady(cluster, () => leaveAndExit(cluster, server), { port })
