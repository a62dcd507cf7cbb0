import t from 'tap'
import { describeSystemError, listenError } from '../../lib/base/error.js'
import { checkFunction } from '../../lib/base/option-validation.js'

t.test('the error of a failed listen names the address and the cause', async (t) => {
  const cause = Object.assign(new Error('listen failed'), { code: 'EADDRINUSE' })
  const error = listenError('127.0.0.1:9700', cause)
  t.equal(error.code, 'BIND_FAILED')
  t.equal(error.message, 'cannot listen on 127.0.0.1:9700: EADDRINUSE, address already in use')
  t.equal(error.cause, cause)
})

t.test('a value that is not a function is rejected with its type', async (t) => {
  t.doesNotThrow(() => checkFunction('open', () => {}))
  const expected = { code: 'BAD_OPTION', message: 'open: expected a function, got string' }
  t.throws(() => checkFunction('open', 'file'), expected)
})

t.test('a denial by the permission model keeps the message that names its flag', async (t) => {
  const cause = Object.assign(new Error('use --allow-net'), { code: 'ERR_ACCESS_DENIED' })
  t.equal(describeSystemError(cause), 'denied by --permission: use --allow-net')
})
