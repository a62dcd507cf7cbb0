import { createServer } from 'node:http'
import { joinCluster } from 'gyre'

const cluster = await joinCluster()
const ring = cluster.ring('carts', { slots: 8 })
createServer((_request, response) => response.end(`${ring.owned.length}`)).listen(3000)

setInterval(function audit(): void {
  console.log(`owns ${ring.owned.length} slots`)
  if (process.env.STRICT && ring.owned.length === 8) throw new TypeError('this member is alone')
}, 5_000).unref()

const { report } = await import(new URL('report.ts', import.meta.url).href)
createServer(async (_request, response) => response.end(await report())).listen(3001)
