// The test plays the monitor's clients, its database and the sites that it watches.
import assert from 'node:assert/strict'
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
import { simulation } from 'gyre/sim'

const SITES = ['a.test', 'b.test', 'c.test', 'd.test']
const env = {
  BUG: process.env.BUG,
  DATABASE_URL: 'http://db.test/',
  SITES: SITES.map((site) => `https://${site}/`).join(),
}
const program = (node) => node.exec(new URL('main.ts', import.meta.url), { env })
const swarm = { fromMs: 3_000, untilMs: 15_000, forMs: 12_000 }

function serveDatabase(rows) {
  return createServer(async (request, response) => {
    const { key, ids, token } = await json(request).catch(() => ({}))
    const row = (rows[key] ??= { ids: [], token })
    if (token && BigInt(token) < BigInt(row.token))
      return response.writeHead(409).end(JSON.stringify(row.token))
    Object.assign(row, { token }, ids && { ids })
    response.end(JSON.stringify(row.ids))
  })
}

export default simulation({ nodes: 3, durationMs: 27_000, swarm, program }, async (world) => {
  const [rows, acknowledged, probes] = [{}, [], []]
  serveDatabase(rows).listen(80, 'db.test')
  for (const site of SITES) {
    createServer(({ headers: { from } }, response) => {
      probes.push({ site, from, atMs: world.now })
      response.end()
    }).listen(443, site)
  }
  async function charge(id) {
    const tenant = `t${id % 4}`
    const url = `http://node-${id % 3}:8080/charge/${tenant}/${id}`
    const response = await fetch(url, { method: 'POST', signal: AbortSignal.timeout(2_000) })
    if ((await response.json()).count) acknowledged.push([tenant, `${id}`])
  }
  let next = 0
  const clients = setInterval(() => charge(next++).catch(() => {}), 300)
  await world.healed()
  clearInterval(clients)
  await world.sleep(5_000)

  assert.ok(acknowledged.length > 0, 'no charge has succeeded')
  for (const [tenant, { ids }] of Object.entries(rows)) {
    assert.equal(new Set(ids).size, ids.length, `${tenant} was charged twice`)
  }
  for (const [tenant, id] of acknowledged) {
    assert.ok(rows[tenant].ids.includes(id), `charge ${id} of ${tenant} was lost`)
  }
  const hasOneWatcher = (site) => {
    const recent = probes.filter((one) => one.site === site && one.atMs > world.now - 6_000)
    return new Set(recent.map(({ from }) => from)).size === 1
  }
  await world.until(() => SITES.every(hasOneWatcher), 30_000)
})
