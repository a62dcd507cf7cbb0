import t from 'tap'
import { shellQuote } from '../../lib/base/printable.js'

t.test('a name is quoted only if a shell would interpret it', async (t) => {
  t.equal(shellQuote('web-1'), 'web-1')
  t.equal(shellQuote("it's $HOME"), String.raw`'it'\''s $HOME'`)
})
