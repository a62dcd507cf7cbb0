import t from 'tap'
import { refusingEviction } from '../../lib/base/redis-eviction.js'

const failingWith = (reply) => refusingEviction(() => Promise.reject(reply), 'the leases')('')

t.test('a server that evicts keys is refused with the command that repairs it', (t) =>
  t.rejects(failingWith(new Error('ERR EVICTS allkeys-lru')), {
    code: 'BAD_STORE',
    message: /cannot keep the leases.* allkeys-lru; run CONFIG SET maxmemory-policy noeviction/,
  }),
)

t.test('any other error of a script is passed on', async (t) => {
  const error = new Error('LOADING')
  t.equal(await failingWith(error).catch((thrown) => thrown), error)
})
