// A worker, which hosts the chats and calls the model. See start.js.
import { pathToFileURL } from 'node:url'
import { entities, memoryStore } from 'gyre/entities'
import { announceReady, join, readOptions } from '../member.js'
import { Chat } from './chat.js'

const options = readOptions({ model: { type: 'string' } })
const { default: model } = await import(options.model ? pathToFileURL(options.model) : './model.js')
// A leaving worker has two minutes to finish its answers.
const cluster = await join(options, { leaveMs: 135_000 })
const env = { model, member: `${cluster.id} (pid ${process.pid})` }
const chats = entities(cluster, 'chats', Chat, {
  store: memoryStore(),
  env,
  ring: { drainMs: 120_000 },
})
await chats.ring.settled()
announceReady(cluster, () => cluster.leave(), { pid: process.pid })
