import type { Script } from './transcript.js'

// Scripts for application messages between members.

const bytes = (text: string): Uint8Array => Buffer.from(text)

export const MESSAGES: Readonly<Record<string, Script>> = {
  'a request and its answer': {
    nodes: 2,
    async play({ clusters, begin, say }) {
      clusters[1].handle('price', ({ from }) => {
        say(`b is asked by ${from}`)
        return bytes('5')
      })
      begin()
      await clusters[0].request('b', 'price', bytes('tea'))
      say('a has the answer')
    },
  },
  'a request that is given up': {
    nodes: 2,
    async play({ world, clusters, begin, say }) {
      clusters[1].handle('slow', ({ signal }) => {
        signal.addEventListener('abort', () => say('b is told to stop'))
        return new Promise<void>(() => {})
      })
      begin()
      const failed = clusters[0].request('b', 'slow', bytes(''), { timeoutMs: 100 })
      await failed.catch((error: { code: string }) => say(`a gets ${error.code}`))
      await world.sleep(10)
    },
  },
  'a broadcast is repaired': {
    nodes: 3,
    async play({ world, clusters, begin, say }) {
      for (const cluster of clusters) {
        cluster.handle('flush', ({ from }) => say(`${cluster.id} hears flush of ${from}`))
      }
      const heal = world.partition([[2], [0, 1]])
      begin()
      say('a broadcasts; c is out of reach')
      clusters[0].broadcast('flush', bytes(''))
      await world.sleep(900)
      say('c is back')
      heal()
      await world.sleep(2_500)
    },
  },
  'state is told, and repaired': {
    nodes: 3,
    async play({ world, clusters, begin, say }) {
      for (const cluster of clusters) {
        cluster.on('state', ({ owner, key }) => say(`${cluster.id} sees ${key} of ${owner}`))
      }
      begin()
      say('a sets its load')
      clusters[0].state.set('load', bytes('1'))
      await world.sleep(600)
      say('a sets it again; c is out of reach')
      const heal = world.partition([[2], [0, 1]])
      clusters[0].state.set('load', bytes('2'))
      await world.sleep(900)
      say('c is back')
      heal()
      await world.sleep(12_000)
    },
  },
}
