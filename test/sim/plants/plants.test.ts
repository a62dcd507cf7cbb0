import { readdirSync, readFileSync } from 'node:fs'
import t from 'tap'
import { ALL_PLANTS } from '../../../sim/plants/index.js'

// Injected bugs use private members, and the compiler does not check those uses. Without this test,
// a renamed member would go unnoticed until `npm run test:long` ran every injected bug.

const sources = (readdirSync('lib', { recursive: true }) as string[])
  .filter((file) => file.endsWith('.ts'))
  .map((file) => readFileSync(`lib/${file}`, 'utf8'))

/** Returns true if a class or an interface in this source text declares the member. */
function declares(text: string, member: string): boolean {
  const before = '(?:private |protected |readonly |override |static |async |get |set |\\*)*'
  return new RegExp(`^ +${before}${member}\\b *[?!]?[:=(<;]`, 'm').test(text)
}

function baseClassOf(name: string): string | undefined {
  const pattern = new RegExp(`\\bclass ${name} extends (\\w+)`)
  return sources.map((text) => pattern.exec(text)?.[1]).find(Boolean)
}

/** Returns the members that an injected bug uses but that do not exist in lib. */
function missing(code: string): string[] {
  const replaced = [...code.matchAll(/\breplace\(\s*(\w+)/g)].map(([, name]) => name)
  const classes = replaced.flatMap((name) => [name, baseClassOf(name) ?? name])
  const files = sources.filter((text) => {
    return classes.some((name) => new RegExp(`\\bclass ${name}\\b`).test(text))
  })
  const chains = [...code.matchAll(/\bthis((?:\.\w+)+)/g)].map(([, names]) => names.slice(1))
  return chains.filter((chain) => {
    const [own, ...others] = chain.split('.')
    return !(
      files.some((text) => declares(text, own)) &&
      others.every((name) => name in [] || sources.some((text) => declares(text, name)))
    )
  })
}

t.test('every method and field that an injected bug replaces or uses exists', async (t) => {
  for (const { name, plant } of ALL_PLANTS) {
    t.doesNotThrow(() => plant()(), name)
    t.same(missing(String(plant)), [], name)
  }
  const gone =
    "replace(PingOpener, 'failed', () => function () { this.node.goneByNow(); this.left })"
  t.same(missing(gone), ['node.goneByNow', 'left'])
})
