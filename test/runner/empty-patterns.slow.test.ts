// In a partial match, tap accepts any array for `[]` and any object for `{}`, so such a pattern
// cannot show that a value is empty.
import { readdirSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import t from 'tap'

// An import would first scan the whole compiler for its exports.
const ts = createRequire(import.meta.url)('typescript')
const PARTIAL_MATCH = /\bt\.(has|hasStrict|match|matchStrict|resolveMatch|rejects|throws)\(/

function emptyLiteralsOf(node) {
  if (ts.isArrayLiteralExpression(node) || ts.isObjectLiteralExpression(node)) {
    const parts = node.elements ?? node.properties
    return parts.length === 0 ? [node] : parts.flatMap(emptyLiteralsOf)
  }
  if (ts.isPropertyAssignment(node)) return emptyLiteralsOf(node.initializer)
  if (ts.isConditionalExpression(node))
    return [node.whenTrue, node.whenFalse].flatMap(emptyLiteralsOf)
  const isWrapper = ts.isAsExpression(node) || ts.isParenthesizedExpression(node)
  return isWrapper ? emptyLiteralsOf(node.expression) : []
}

/** Returns the file and the line of each pattern that accepts anything. */
function findEmptyPatterns(file, text = readFileSync(file, 'utf8')) {
  if (!PARTIAL_MATCH.test(text)) return []
  const source = ts.createSourceFile(file, text, ts.ScriptTarget.Latest)
  const found = []
  const visit = (node) => {
    ts.forEachChild(node, visit)
    if (!ts.isCallExpression(node) || node.arguments.length < 2) return
    const { expression: receiver, name } = node.expression
    if (!PARTIAL_MATCH.test(`${receiver?.text}.${name?.text}(`)) return
    found.push(...emptyLiteralsOf(node.arguments[1]))
  }
  visit(source)
  return found.map((node) => `${file}:${source.getLineAndCharacterOfPosition(node.end).line + 1}`)
}

t.test('the search finds empty literals only in the patterns of partial matches', async (t) => {
  const lines = [
    't.match(a, { b: [{ c: [] }] })',
    't.has(a, b ? { c: {} } : d)',
    't.rejects(a, { errors: [] })',
    't.has([], { c: { length: 0 } })',
    't.same(a, [])',
  ]
  t.same(findEmptyPatterns('a.ts', lines.join('\n')), ['a.ts:1', 'a.ts:2', 'a.ts:3'])
})

t.test('no test expects an empty array or object in a partial match', async (t) => {
  const found = readdirSync('test', { recursive: true })
    .filter((path) => /\.[jt]s$/.test(path))
    .flatMap((path) => findEmptyPatterns(`test/${path}`))
  t.same(found, [], 'use { length: 0 } for an array, or t.same')
})
