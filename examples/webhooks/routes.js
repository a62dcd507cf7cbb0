import { Hono } from 'hono'
import { bodyLimit } from 'hono/body-limit'

/** A name becomes part of a key, so it has no slash. */
const NAME = '{[\\w.:-]{1,128}}'
const [TENANT, ENDPOINT] = [`/:tenant${NAME}`, `/:tenant${NAME}/endpoints/:name${NAME}`]
const RETRY = { 'retry-after': '1' }
const RESPONSES = new Map([
  ['BAD_OPTION', ['The time zone, the position or the Idempotency-Key is invalid.\n', 400]],
  ['NO_ENDPOINTS', ['The tenant has no endpoint.\n', 409]],
  ['TOO_MANY', ['The tenant has too many endpoints.\n', 409]],
  ['CALL_ID_REUSED', ['The Idempotency-Key belongs to another event.\n', 422]],
  ['BUSY', ['The service is busy.\n', 503, RETRY]],
  ['DEADLINE', ['Repeat the request with the same Idempotency-Key.\n', 504, RETRY]],
])

export function createRoutes({ cluster, tenants, limits, deliveries, receiver }) {
  const tenantOf = (c, callId) => tenants.get(c.req.param('tenant'), { callId })
  const keyOf = (c) => `${c.req.param('tenant')}/${c.req.param('name')}`
  const app = new Hono().use(bodyLimit({ maxSize: 32_768 }))
  app.get('/ready', (c) => c.body(null, cluster.readiness().ready ? 204 : 503))
  app.post(`${TENANT}/events`, async (c) => {
    const [callId, body] = [c.req.header('idempotency-key'), await c.req.text()]
    const isJson = await c.req.json().then(
      () => true,
      () => false,
    )
    if (!callId || !isJson) return c.text('Expected an Idempotency-Key and a JSON body.\n', 400)
    if (!(await limits.get(c.req.param('tenant')).take())) return c.text('Slow down.\n', 429, RETRY)
    return c.json({ event: await tenantOf(c, callId).publish(body) }, 202)
  })
  app.put(`${TENANT}/digest`, async (c) => {
    await tenantOf(c).scheduleDigest(await c.req.text())
    return c.body(null, 204)
  })
  app.put(ENDPOINT, async (c) => {
    // A tenant must not be able to direct requests to your internal addresses.
    const url = URL.parse(await c.req.text(), receiver)
    if (url?.origin !== new URL(receiver).origin) return c.text('Expected a path.\n', 400)
    await tenantOf(c).setEndpoint(c.req.param('name'), url.href)
    await deliveries.repair(keyOf(c), { action: 'retry' })
    return c.body(null, 204)
  })
  app.get(ENDPOINT, async (c) => c.json(await deliveries.get(keyOf(c)).status()))
  app.get(`${ENDPOINT}/failures`, async (c) => {
    return c.json(await deliveries.get(keyOf(c)).failures(parseInt(c.req.query('from')) || 0))
  })
  app.post(`${ENDPOINT}/failures/:position{\\d{1,16}}`, async (c) => {
    const isReplayed = await deliveries.get(keyOf(c)).replay(Number(c.req.param('position')))
    return c.body(null, isReplayed ? 202 : 404)
  })
  return app.onError((error, c) => {
    if (error.getResponse) return error.getResponse()
    if (RESPONSES.has(error.code)) return c.text(...RESPONSES.get(error.code))
    console.error(error)
    return c.text('The request failed.\n', 500)
  })
}
