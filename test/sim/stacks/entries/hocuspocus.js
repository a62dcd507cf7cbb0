import { setTimeout as sleep } from 'node:timers/promises'
import { HocuspocusProvider, HocuspocusProviderWebsocket } from '@hocuspocus/provider'
import { Hocuspocus } from '@hocuspocus/server'
import { WebSocket } from 'ws'
import { HOST, PEER, PORT, probe } from './kit.js'

function openMap() {
  const websocketProvider = new HocuspocusProviderWebsocket({
    url: `ws://${PEER}`,
    WebSocketPolyfill: WebSocket,
  })
  return new HocuspocusProvider({
    name: 'notes',
    broadcast: false,
    websocketProvider,
  }).document.getMap()
}

await new Hocuspocus({ port: PORT, address: HOST }).listen()
let maps
let edits = 0
probe(async () => {
  maps ??= [openMap(), openMap()]
  maps[0].set('edits', ++edits)
  await sleep(1_500)
  return maps[1].get('edits') === edits
})
