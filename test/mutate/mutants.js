import { readFileSync } from 'node:fs'
import ts from 'typescript'

/**
 * A small change at one position in a source file.
 * @typedef {object} Mutant
 * @property {string} file
 * @property {number} line
 * @property {number} start Offset of the replaced text.
 * @property {number} length Length of the replaced text.
 * @property {string} text The replacement.
 * @property {string} says A human-readable description of the change.
 */

const K = ts.SyntaxKind

/** Maps each operator to the replacements that a typo or a logic error could produce. */
const SWAPS = new Map([
  [K.LessThanToken, ['<=', '>']],
  [K.LessThanEqualsToken, ['<', '>']],
  [K.GreaterThanToken, ['>=', '<']],
  [K.GreaterThanEqualsToken, ['>', '<']],
  [K.EqualsEqualsEqualsToken, ['!==']],
  [K.ExclamationEqualsEqualsToken, ['===']],
  [K.AmpersandAmpersandToken, ['||']],
  [K.BarBarToken, ['&&']],
  [K.PlusToken, ['-']],
  [K.MinusToken, ['+']],
  [K.AsteriskToken, ['/']],
  [K.SlashToken, ['*']],
  [K.PlusEqualsToken, ['-=']],
  [K.MinusEqualsToken, ['+=']],
])

/**
 * Returns all mutants of a file.
 * @returns {Mutant[]}
 */
export function mutantsOf(file) {
  const code = readFileSync(file, 'utf8')
  const source = ts.createSourceFile(file, code, ts.ScriptTarget.Latest, true)
  const found = []
  const add = (node, text) => {
    const start = node.getStart(source)
    const length = node.getEnd() - start
    const { line } = source.getLineAndCharacterOfPosition(start)
    const was = code.slice(start, start + length).replaceAll(/\s+/g, ' ')
    const says = `${was.length > 50 ? `${was.slice(0, 47)}…` : was} → ${text || 'nothing'}`
    found.push({ file, line: line + 1, start, length, text, says })
  }
  const visit = (node) => {
    if (ts.isTypeNode(node) || ts.isInterfaceDeclaration(node) || ts.isImportDeclaration(node))
      return
    // Do not mutate assertions. They never fail in a correct program, so no test could detect a
    // weakened assertion.
    const call = ts.isExpressionStatement(node) ? node.expression : node
    if (ts.isCallExpression(call) && call.expression.getText(source) === 'assert') return
    if (ts.isBinaryExpression(node)) {
      for (const text of SWAPS.get(node.operatorToken.kind) ?? []) add(node.operatorToken, text)
    }
    if (ts.isIfStatement(node)) {
      add(node.expression, 'true')
      add(node.expression, 'false')
    }
    if (ts.isPrefixUnaryExpression(node) && node.operator === K.ExclamationToken) {
      add(node, node.operand.getText(source))
    }
    if (ts.isExpressionStatement(node) && !ts.isStringLiteral(node.expression)) {
      if (!/^(super|this\.\w+ = \w+$)/.test(node.expression.getText(source))) add(node, ';')
    }
    if (
      ts.isReturnStatement(node) &&
      [K.TrueKeyword, K.FalseKeyword].includes(node.expression?.kind)
    ) {
      add(node.expression, String(node.expression.kind === K.FalseKeyword))
    }
    ts.forEachChild(node, visit)
  }
  visit(source)
  return found
}

/** Returns a random sample of `count` items. The same seed always gives the same sample. */
export function sampleOf(all, count, seed) {
  let state = seed >>> 0 || 1
  const next = () => {
    state ^= state << 13
    state ^= state >>> 17
    state ^= state << 5
    return state >>> 0
  }
  const left = [...all]
  const chosen = []
  while (chosen.length < count && left.length > 0) {
    chosen.push(...left.splice(next() % left.length, 1))
  }
  return chosen
}
