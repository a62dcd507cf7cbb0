import t from 'tap'
import { parseEndpointFlag, withHost } from '../../../lib/cli/flags/flag-errors.js'

t.test('localhost and a bare port stand for the loopback address', async (t) => {
  const unchanged = ['api-1:9700', 'http://localhost:9700/']
  t.same([':1', 'LOCALHOST:1'].map(withHost), ['127.0.0.1:1', '127.0.0.1:1'])
  t.same(unchanged.map(withHost), unchanged)
})

t.test('an invalid address is reported with the name of its flag', async (t) => {
  t.throws(() => parseEndpointFlag('bind', '7946'), { code: 'BAD_ENDPOINT', message: /^--bind: / })
})
