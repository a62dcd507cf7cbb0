// Serves a dashboard that shows the number of pending and failed jobs, and each worker's slots and
// finished jobs.
import { isSameOrigin, listen, readPage } from '../member.js'

const COUNT_JOBS = `select coalesce(done_by, '') as worker, count(*)::int as jobs,
    count(*) filter (where attempts_left = 0 and due_at <= now())::int as failed
  from jobs group by 1 order by 1`
const INSERT_JOBS =
  'insert into jobs (slot, payload) select i % $1, i from generate_series(1, $2) i'

/**
 * Starts the dashboard's HTTP server and resolves with the server and its port. Every worker serves
 * the same dashboard.
 */
export async function serveOverview(requestedPort, { pool, cluster, ring }) {
  const { server, port } = await listen(requestedPort)
  const page = readPage(new URL('./page.html', import.meta.url))

  async function overview() {
    const { rows } = await pool.query(COUNT_JOBS)
    const parts = new Map()
    for (let slot = 0; slot < ring.slots; slot++) {
      const owner = ring.ownerOfSlot(slot)?.member.id ?? 'nobody'
      parts.set(owner, (parts.get(owner) ?? 0) + 1)
    }
    const done = rows.filter(({ worker }) => worker !== '')
    const names = new Set([...parts.keys(), ...done.map(({ worker }) => worker)])
    const workers = [...names].toSorted().map((name) => ({
      name,
      state: cluster.member(name)?.state ?? 'gone',
      parts: parts.get(name) ?? 0,
      done: done.find(({ worker }) => worker === name)?.jobs ?? 0,
    }))
    const { jobs = 0, failed = 0 } = rows.find(({ worker }) => worker === '') ?? {}
    return { waiting: jobs - failed, failed, workers }
  }

  async function respond(request, response) {
    if (request.url !== '/jobs') {
      return response.writeHead(200, { 'content-type': 'text/html; charset=utf-8' }).end(page)
    }
    if (!isSameOrigin(request)) return response.writeHead(403).end()
    if (request.method === 'POST') await pool.query(INSERT_JOBS, [ring.slots, 1_000])
    const body = JSON.stringify(await overview())
    response.writeHead(200, { 'content-type': 'application/json' }).end(body)
  }
  server.on('request', (request, response) => {
    respond(request, response).catch((error) => {
      console.error(error)
      response.writeHead(500).end('The request failed.\n')
    })
  })
  return { server, port }
}
