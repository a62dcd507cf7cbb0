// An editor server that leaves the life cycle of documents to Hocuspocus, so a slot moves before its
// documents are saved. editor.test.ts uses it to show that its checks can fail.
import { Hocuspocus } from '@hocuspocus/server'
import { gracefulStop, httpOnRing, pathPart } from 'gyre/http'
import { WebSocketServer } from 'ws'
import { applyUpdate, encodeStateAsUpdate } from 'yjs'
import { serveSocket } from '../../examples/editor/document.js'
import { fileStore } from '../../examples/editor/store.js'
import { announceReady, join, listen, readOptions } from '../../examples/member.js'

const text = { type: 'string' }
const options = readOptions({ port: text, dir: text, 'write-ms': text })
const store = fileStore(options.dir, Number(options['write-ms']))
const cluster = await join(options)
const log = (event, name) => console.log(JSON.stringify({ event, name, at: Date.now() }))

const files = new WeakMap()
const hocuspocus = new Hocuspocus({
  async onLoadDocument({ document }) {
    log('open', document.name)
    files.set(document, await store.open(document.name))
    for (const update of files.get(document).updates) applyUpdate(document, update)
  },
  onStoreDocument: ({ document, lastContext }) =>
    files.get(document).save(encodeStateAsUpdate(document), lastContext.token),
  afterUnloadDocument: async ({ documentName }) => log('idle', documentName),
})
const sockets = new WebSocketServer({ noServer: true })
const listener = httpOnRing(cluster.ring('documents', { slots: 256 }), {
  keyOf: pathPart(2),
  upgrade(request, socket, head, { token }) {
    sockets.handleUpgrade(request, socket, head, (client) => {
      client.on('error', () => {})
      serveSocket(hocuspocus, client, request, { token })
    })
  },
})
const { server, port } = await listen(options.port)
server.on('upgrade', listener.upgrade)
announceReady(cluster, gracefulStop(cluster, server), { port })
