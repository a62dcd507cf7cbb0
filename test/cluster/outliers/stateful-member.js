// A member for the tests of crash loops. It reports its slots, and how many have arrived without state.
import { pathToFileURL } from 'node:url'

const [build, options] = process.argv.slice(2)
const { joinCluster } = await import(pathToFileURL(`${build}/dist/lib/index.js`))
const cluster = (await joinCluster(JSON.parse(options))).on('fault', () => {})
const ring = cluster.ring('work', { slots: 16 })
let lost = 0
ring.carry({
  release: () => Buffer.of(1),
  acquire: (_, state) => void (lost += state === undefined),
})
process.on('disconnect', () => process.exit())
setInterval(() => {
  const { endpoint, instance } = cluster.self
  const hosts = cluster.members.filter(({ rings }) => rings.length > 0).map((one) => one.instance)
  const [owned, { settled }] = [ring.owned.length, ring.status]
  process.send({ endpoint, instance, hosts, owned, settled, lost })
}, 100)
