import { readdirSync, readFileSync } from 'node:fs'
import t from 'tap'

const read = (path: string): string => readFileSync(path, 'utf8')
const notices = read('dist/THIRD-PARTY-NOTICES.txt')
const listed = [...notices.matchAll(/^={80}\n(\S+) \S+ \((.+)\)$/gm)].map((match) => match.slice(1))

t.test('the package contains the whole licence of every inlined package', async (t) => {
  const chunks = readdirSync('dist/chunks').map((name) => read(`dist/chunks/${name}`))
  const marks = chunks.join('\n').matchAll(/^\/\/! .*node_modules\/((?:@[^/]+\/)?[^/]+)/gm)
  // The status page is minified, so no comment names its sources.
  const inlined = [...new Set(['preact', ...[...marks].map(([, name]) => name)])].sort()
  t.same(
    listed.map(([name]) => name),
    inlined,
  )
  for (const name of inlined) {
    t.ok(notices.includes(read(`node_modules/${name}/LICENSE`).trim()), name)
  }
})

t.test('the inlined packages have the expected licences', async (t) => {
  // docs/installation.md names these packages, because users cannot update them.
  t.same(listed, [
    ['@exodus/bytes', 'MIT'],
    ['dgram-as-promised', 'MIT'],
    ['preact', 'MIT'],
    ['protobufjs', 'BSD-3-Clause'],
  ])
})
