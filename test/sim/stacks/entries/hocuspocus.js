import { setTimeout as sleep } from 'node:timers/promises'
import { HocuspocusProvider, HocuspocusProviderWebsocket } from '@hocuspocus/provider'
import { Server } from '@hocuspocus/server'
import { WebSocket } from 'ws'
import { HOST, PEER, PORT, probe } from './kit.js'

function openMap() {
  const websocketProvider = new HocuspocusProviderWebsocket({
    url: `ws://${PEER}`,
    WebSocketPolyfill: WebSocket,
  })
  const provider = new HocuspocusProvider({ name: 'notes', websocketProvider })
  provider.attach()
  return provider.document.getMap()
}

await new Server({ port: PORT, address: HOST }).listen()
let maps
let edits = 0
probe(async () => {
  maps ??= [openMap(), openMap()]
  maps[0].set('edits', ++edits)
  await sleep(1_500)
  return maps[1].get('edits') === edits
})
