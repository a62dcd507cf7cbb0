import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { missingIn } from './types.js'
import { built, nameOf, RELEASES } from './releases.js'

// Checks that programs written for a release compile against the current types.

for (const commit of RELEASES) {
  t.test(`every export of ${nameOf(commit)} still exists with a compatible type`, async (t) => {
    const folder = built(commit)
    const { exports } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
    const today = JSON.parse(readFileSync('package.json', 'utf8')).exports
    const entries = Object.entries<{ types?: string }>(exports).flatMap(([name, { types }]) => {
      if (!types) return []
      t.ok(today[name]?.types, `the entry point ${name} exists`)
      return [
        {
          name: name.replace('.', 'gyre'),
          old: join(folder, types),
          now: join(process.cwd(), today[name].types),
        },
      ]
    })
    t.same(missingIn(entries), [])
  })
}

/**
 * Each case has an old declaration, a new declaration, and the incompatibility that must be
 * reported, if any.
 */
const CHANGES: readonly (readonly [old: string, now: string, missing: string | undefined])[] = [
  ['const x: { a: number }', 'const x: { a: number; b: number }', undefined],
  ['const x: { a: number }', 'const x: { b: number }', 'x.a is gone'],
  ['const x: { a: number }', 'const x: { a?: number }', 'x.a may now be missing'],
  ['const x: { a: number }', 'const x: { a: string }', 'x.a: number has become string'],
  ['const x: () => string', 'const x: () => string | undefined', 'x() result may now be undefined'],
  ["const x: { a: 'b' | 'c' }", "const x: { a: 'b' | 'c' | 'd' }", undefined],
  ["const x: { a: 'b' | 'c' }", "const x: { a: 'b' }", 'x.a: the value "c" is gone'],
  ['function x(o: { a?: 1 }): void', 'function x(o: { a?: 1; b?: 2 }): void', undefined],
  ['function x(o: { a?: 1 }): void', 'function x(o: { b?: 2 }): void', 'x() o.a is gone'],
  ['function x(o: { a?: 1 }): void', 'function x(o: { a: 1 }): void', 'x() o.a is now required'],
  [
    'function x(o: { a?: 1 }): void',
    'function x(o: { a?: 1; b: 2 }): void',
    'x() o.b is new, and required',
  ],
  [
    'function x(o: string | number): void',
    'function x(o: string): void',
    'x() o may no longer be number',
  ],
  ['function x(a: 1, b: 2): void', 'function x(a: 1): void', 'x(): the argument b is gone'],
  [
    'function x(a: 1): void',
    'function x(a: 1, b: 2): void',
    'x(): the argument b is new, and required',
  ],
  ['function x(a: 1): void', 'function x(a: 1, b?: 2): void', undefined],
  [
    'function x(f: (m: { a: 1 }) => void): void',
    'function x(f: (m: { b: 1 }) => void): void',
    'x() f() m.a is gone',
  ],
  [
    'function x(): Member\nexport interface Member { a: 1; b(m: Member): void }',
    'function x(): Member\nexport interface Member { a: 1; b(m: Member): void; c: 2 }',
    undefined,
  ],
  ['class x { #a: 1; b(): 1 }', 'class x { #c: 1; b(): 1 }', undefined],
  ['class x { b(): 1 }', 'class x { private b(): 1 }', 'x.b is gone'],
  ['class x {\n /** @internal */ b(): 1 }', 'class x {}', undefined],
  ['class x {\n /** @internal */ constructor(a: 1) }', 'class x {}', undefined],
  ['const x: Map<string, { a: 1 }>', 'const x: Map<string, {}>', 'x.a is gone'],
  [
    'const x: { on<K extends keyof E>(e: K, f: E[K]): void }\ninterface E { a: 1; b: 2 }',
    'const x: { on<K extends keyof E>(e: K, f: E[K]): void }\ninterface E { a: 1; c: 3 }',
    'x.on() f.b is gone',
  ],
]

t.test('the comparison reports breaking changes by name and accepts additions', async (t) => {
  const folder = t.testdir()
  const entries = CHANGES.map(([before, after], row) => {
    const [old, now] = [`${row}-old.d.ts`, `${row}-now.d.ts`].map((name) => join(folder, name))
    writeFileSync(old, `export declare ${before}\n`)
    writeFileSync(now, `export declare ${after}\n`)
    return { name: `${row}`, old, now }
  })
  const found = missingIn(entries)
  for (const [row, [old, now, missing]] of CHANGES.entries()) {
    const those = found
      .filter((one) => one.startsWith(`${row} `))
      .map((one) => one.slice(`${row} `.length))
    t.same(those, missing === undefined ? [] : [missing], `${old} → ${now}`)
  }
})
