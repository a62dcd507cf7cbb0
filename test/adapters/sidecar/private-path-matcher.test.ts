import t from 'tap'
import { PrivatePathMatcher } from '../../../lib/adapters/sidecar/private-path-matcher.js'

// Tests which client requests the agent rejects because their paths are reserved for it.

const inner = new PrivatePathMatcher(['/slots/acquire', '/slots/release'], '/slots/healthz')

t.test('a reserved path is recognised in every spelling that a framework may accept', async (t) => {
  const spelt = [
    ['plainly', '/slots/acquire'],
    ['with a query', '/slots/release?slot=7&token=1'],
    ['in other case', '/Slots/RELEASE'],
    ['with encoded letters', '/%73lots/%61cquire'],
    ['encoded twice, for a proxy in between', '/%2573lots/acquire'],
    ['with an encoded slash', '/slots%2Facquire'],
    ['with a slash at the end', '/slots/acquire/'],
    ['with doubled slashes', '//slots///acquire//'],
    ['with dot segments', '/users/./../slots/x/../acquire'],
    ['with encoded dot segments', '/users/%2e%2E/slots/acquire'],
    ['with dots behind an empty part', '/slots/acquire//..'],
    ['with dots behind an encoded slash', '/slots/acquire/a%2Fb/..'],
    ['with parameters', '/slots;a=b/acquire;c=d/'],
    ['with dots that have parameters', '/users/..;a=b/slots/acquire'],
    ['with an encoded slash in a parameter', '/slots;a%2Fb/acquire'],
    ['with a fragment', '/slots/acquire#x'],
    ['with an encoded query', '/slots/acquire%3Fslot=7'],
    ['with an encoded zero', '/slots/acquire%00.html'],
    ['with backslashes', '/slots\\acquire'],
    ['with a host', 'http://service/slots/acquire'],
    ['with a host and a user', 'HTTP://a;b%2Fc@service:80/slots/acquire?x'],
    ['with a host, but no scheme', '//service/slots/acquire'],
    ['with a format', '/slots/acquire.json'],
    ['with something behind it', '/slots/acquire/7'],
    ['with a line feed, which `$` allows in Python', '/slots/acquire%0A'],
    ['with spaces that are trimmed', '/%20slots/%20/acquire%20'],
    ['over a front controller', '/index.php/slots/acquire'],
    ['with a session of ASP.NET', '/(S(abc))/slots/acquire'],
    ['as Windows encodes it', '/%u0073lots/acquire'],
    ['with a letter that Java takes for an s', '/%C5%BFlots/acquire'],
    ['with letters of full width', '/%EF%BD%93lots/%uFF41cquire'],
  ]
  for (const [how, target] of spelt) t.ok(inner.has(target), `${how}: ${target}`)
})

t.test('all other paths are allowed', async (t) => {
  const open = [
    '/',
    '*',
    '/slots',
    '/slots/7/acquire',
    '/slots/acquired',
    '/slots/re-lease',
    '/users/7?back=/slots/acquire',
    '/users/slots/acquire',
    '/users/a%2Fb/../c;d=e',
    '/v1.2/slots/acquire',
    '/index.php/users',
    '/wiki/slots/acquire%3F',
    '/users/K%C3%B6ln%',
    'http://service/users/7',
    '/slots/healthz',
    '/slots/healthz?deep',
  ]
  for (const target of open) t.notOk(inner.has(target), target)
  t.notOk(
    new PrivatePathMatcher([]).has('/slots/acquire'),
    'a service without state has no reserved paths',
  )
  const below = new PrivatePathMatcher(['/state?of=slots'], '/state/healthz')
  t.same(
    ['/state/healthz', '/state/healthz/', '/state', '/state?of=users'].map((path) =>
      below.has(path),
    ),
    [false, true, true, true],
    'the exact health check path is allowed even below a reserved path',
  )
  t.ok(
    new PrivatePathMatcher(['/state'], '/state').has('/state'),
    'a reserved path stays blocked if it is also the health check path',
  )
  const root = new PrivatePathMatcher(['/'])
  t.same(
    ['/', '//', '/x/..', '/users'].map((path) => root.has(path)),
    [true, true, true, false],
  )
})
