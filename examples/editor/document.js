// Opens one document. Each document has its own Hocuspocus instance, so closing the document needs
// only the public API of Hocuspocus.
import { setTimeout as sleep } from 'node:timers/promises'
import { Hocuspocus } from '@hocuspocus/server'
import { applyUpdate, encodeStateAsUpdate } from 'yjs'

/** A client is disconnected if this much data is waiting for it. It catches up when it reconnects. */
const MAX_BUFFERED_BYTES = 8 << 20
const RETRY_MS = 500

/** Connects a WebSocket to Hocuspocus, which expects a fetch `Request` and adds no listeners itself. */
export function serveSocket(hocuspocus, client, { url, headers }, context) {
  const request = new Request(`http://localhost${url}`, { headers })
  const connection = hocuspocus.handleConnection(client, request, context)
  client.on('message', (data) => connection.handleMessage(data))
  client.on('close', (code, reason) => connection.handleClose({ code, reason: String(reason) }))
}

export async function openDocument(store, context) {
  const name = context.key
  const file = await store.open(name)
  const hocuspocus = new Hocuspocus({
    // A Hocuspocus client can request any document on its socket, but gyre has routed the socket
    // by the name in its URL. Any other document may belong to another process.
    async onConnect({ documentName }) {
      if (documentName === name) return
      throw { reason: `this socket serves only "${name}"; open one socket for each document` }
    },
    async onLoadDocument({ document }) {
      for (const update of file.updates.splice(0)) applyUpdate(document, update)
    },
    // `check` is false once the document is lost, or once closing it has timed out.
    async onStoreDocument({ document }) {
      while (context.check()) {
        try {
          return await file.save(encodeStateAsUpdate(document), context.token)
        } catch (error) {
          console.error(`could not save "${name}", retrying: ${error.message}`)
          await sleep(RETRY_MS)
        }
      }
    },
    async beforeHandleMessage({ document }) {
      for (const { webSocket } of document.getConnections())
        if (webSocket.bufferedAmount > MAX_BUFFERED_BYTES) webSocket.terminate()
    },
  })
  // This connection keeps the document in memory. Disconnecting it saves and unloads the document.
  const keeper = await hocuspocus.openDirectConnection(name)
  return {
    connect: (client, request) => serveSocket(hocuspocus, client, request),
    close: () => keeper.disconnect(),
  }
}
