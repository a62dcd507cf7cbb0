import type TypeScript from 'typescript'
import { ts } from './typescript.js'
import { resolvedTypeOf } from './public-api.js'

/** Returns the source text of a node on one line, without comments and namespace prefixes. */
function oneLine(node: TypeScript.Node): string {
  return node
    .getText()
    .replaceAll(/\/\*[^]*?\*\/|\/\/.*/g, '')
    .replaceAll(/(?<=[^\s,;=([{<|&?:])\s*\n\s*(?=(?:readonly )?\w+\??[:(])/g, '; ')
    .replaceAll(/\s+/g, ' ')
    .replaceAll(/(?<=[(<]) (?:\| )?|,? (?=\))|^\| |\breadonly (?=\w+\??:)|\b[A-Z]\.(?=[A-Z])/g, '')
}

function typeParametersOf(
  node: TypeScript.SignatureDeclaration | TypeScript.TypeAliasDeclaration,
): string {
  return node.typeParameters ? `<${node.typeParameters.map(oneLine).join(', ')}>` : ''
}

function isOptional(node: TypeScript.Node): boolean {
  return 'questionToken' in node && node.questionToken !== undefined
}

/** Formats the declared type of a property. An optional property's `| undefined` is omitted. */
export function typeOf(declaration: TypeScript.Node): string {
  const { type } = declaration as { readonly type?: TypeScript.TypeNode }
  const text = type === undefined ? '' : oneLine(type)
  if (!isOptional(declaration) || ts.isFunctionLike(declaration)) return text
  return text.replace(/ \| undefined$/, '').replace(/^\((\(.*)\)$/, '$1')
}

function parametersOf({ parameters }: TypeScript.SignatureDeclaration): string {
  const texts = parameters.map((parameter) => {
    const { name, dotDotDotToken, initializer } = parameter
    const label = ts.isIdentifier(name) ? name.text : 'options'
    const mark = initializer !== undefined || isOptional(parameter) ? '?' : ''
    const type = typeOf(parameter)
    return type === ''
      ? oneLine(parameter)
      : `${dotDotDotToken ? '...' : ''}${label}${mark}: ${type}`
  })
  return `(${texts.join(', ')})`
}

/** Formats the signature of a function, method, property or type alias on one line. */
export function signatureOf(name: string, declaration: TypeScript.Declaration): string {
  if (ts.isTypeAliasDeclaration(declaration)) {
    const declared = typeOf(declaration)
    const type = declared.includes('typeof') ? resolvedTypeOf(declaration) : declared
    return `type ${name}${typeParametersOf(declaration)} = ${type}`
  }
  const { initializer } = declaration as { readonly initializer?: TypeScript.Node }
  const isUntypedArrow =
    initializer && ts.isArrowFunction(initializer) && typeOf(declaration) === ''
  const node = isUntypedArrow ? initializer : declaration
  const isCallable = ts.isFunctionLike(node) && !ts.isAccessor(node)
  const call = isCallable ? typeParametersOf(node) + parametersOf(node) : ''
  const type = typeOf(node)
  return `${name}${isOptional(node) ? '?' : ''}${call}${type === '' ? '' : `: ${type}`}`
}
