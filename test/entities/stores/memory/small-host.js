// One process of the tests with small heaps. Its arguments are its id and the seed to join.
import { joinCluster } from 'gyre'
import { Entity, EntityLog, entities, memoryStore } from 'gyre/entities'

class Doc extends Entity {
  state = ''
  lines = new EntityLog(this, 'lines')
  put(length, character) {
    this.state = this.key.padEnd(length, character)
  }
  append(length, character) {
    this.lines.append(this.key.padEnd(length, character))
  }
  post(length, character) {
    this.send(docs, `to-${this.key}`).put(length, character)
  }
  read() {
    return this.state
  }
  async after(key, ending) {
    await docs.get(key).size()
    if (ending === 'write') this.put(200, '.')
    if (ending === 'throw') throw new Error('the method has thrown')
  }
  size() {
    return this.state.length
  }
}

const [id, seed] = process.argv.slice(2)
const cluster = await joinCluster({ id, bind: '127.0.0.1:0', seeds: [seed] })
cluster.on('fault', () => {})
const docs = entities(cluster, 'docs', Doc, { store: memoryStore() })

process.on('disconnect', () => process.exit())
process.on('message', async (command) => {
  if (command === 'leave') await cluster.leave()
  if (command === 'collect') globalThis.gc()
  const { adapters, troubles } = cluster.status()
  process.send({
    heapBytes: process.memoryUsage().heapUsed,
    isReady: cluster.readiness().ready,
    problems: troubles.map(({ code }) => code),
    ...adapters[0]?.gauges,
  })
})
process.send({})
