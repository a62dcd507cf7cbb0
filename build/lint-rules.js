// The project's own rules for oxlint.

const ASYNCHRONOUS = new Set(['assert', 'check', 'sample', 'statistics'])

/** Returns the property's name if `node` is an expression such as `object.property`. */
function propertyOf(node, object) {
  const isMatch = node.type === 'MemberExpression' && node.object.name === object
  return isMatch ? node.property.name : undefined
}

/** Whether a call is awaited, directly or through an assertion of tap. */
function isAwaited({ parent }) {
  if (parent.type === 'AwaitExpression') return true
  if (parent.type !== 'CallExpression') return false
  return ['resolves', 'rejects'].includes(propertyOf(parent.callee, 't')) && isAwaited(parent)
}

/** A test that does not await its property finishes first, and may then pass whatever the result is. */
const awaitFastCheck = {
  create: (context) => ({
    CallExpression(node) {
      const name = propertyOf(node.callee, 'fc')
      if (ASYNCHRONOUS.has(name) && !isAwaited(node))
        context.report({ node, message: `fc.${name} is asynchronous; await the call` })
    },
    // The check above would miss a call under any other name.
    ImportDeclaration({ source, specifiers }) {
      if (!/(^|\/)fast-check(\.js)?$/.test(source.value)) return
      for (const node of specifiers.filter(({ local }) => local.name !== 'fc'))
        context.report({ node, message: 'the linter checks only the name "fc"; import that name' })
    },
  }),
}

export default { meta: { name: 'gyre' }, rules: { 'await-fast-check': awaitFastCheck } }
