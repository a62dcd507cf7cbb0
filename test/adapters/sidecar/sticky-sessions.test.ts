import t from 'tap'
import { StickySessions } from '../../../lib/adapters/sidecar/sticky-sessions.js'

const sessions = new StickySessions({ owns: () => true })

t.test("a new client receives a key beside the service's own cookies", async (t) => {
  const request = { headers: {}, rawHeaders: [] }
  const response = { writeHead: (_status, headers) => headers }
  sessions.assignKey(request, response)
  t.same(response.writeHead(200, { 'set-cookie': 'session=1' })['set-cookie'], [
    'session=1',
    `gyre-key=${sessions.keyOf(request)}; Path=/; HttpOnly; SameSite=Lax`,
  ])
})

t.test('a returning client keeps its key, which the service does not see', async (t) => {
  const request = {
    headers: { cookie: 'session=1; gyre-key=ann' },
    rawHeaders: ['Cookie', 'session=1', 'Host', 'shop', 'Cookie', 'gyre-key=ann'],
  }
  sessions.assignKey(request, {})
  t.equal(sessions.keyOf(request), 'ann')
  t.same(request, {
    headers: { cookie: 'session=1' },
    rawHeaders: ['Cookie', 'session=1', 'Host', 'shop'],
  })
})
