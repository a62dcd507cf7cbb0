import t from 'tap'
import { parseEndpoint } from '../../../lib/base/endpoint.js'
import { ParsedEndpointCache } from '../../../lib/network/transport/parsed-endpoint-cache.js'

t.test('parsed endpoints are cached up to a limit', async (t) => {
  const targets = new ParsedEndpointCache(2)
  const [a, b, c] = ['10.0.0.1:1', '10.0.0.2:2', '[::1]:3'].map(parseEndpoint)
  const first = targets.parse(a)
  t.same(first, { ip: '10.0.0.1', port: 1 })
  targets.parse(b)
  t.equal(targets.parse(a), first)
  t.same(targets.parse(c), { ip: '::1', port: 3 })
  t.not(targets.parse(a), first)
})
