import { ts } from './typescript.js'
import { type ApiSection, apiSections } from './api-sections.js'
import { ADAPTER_NAMES, ADVANCED_NAMES, CITED_NAMES, COMMON_NAMES } from './audiences.js'
import { spellOutRange } from './doc-comment.js'
import { blocks, code, codeList, headingLink, listItem, sentence, table } from './markdown.js'
import { type ApiItem, declaringTypeOf, ENTRY_POINTS, exportsOf, membersOf } from './public-api.js'
import { signatureOf } from './signature.js'

/** Formats a doc comment. Examples are omitted, because they are fragments that cannot be run. */
function describe({ comment: { text, tags } }: ApiItem): string {
  const returns = tags.returns?.replace(/^./, (first) => first.toLowerCase())
  const errors = tags.throws?.replaceAll('GyreError ', '')
  return blocks(
    spellOutRange(text),
    tags.default === undefined ? '' : sentence(`Default: ${tags.default}`),
    returns === undefined ? '' : sentence(`Returns ${returns}`),
    errors === undefined ? '' : sentence(`Errors: ${errors}`),
  )
}

function signatures({ name, declarations }: ApiItem): string[] {
  return declarations.map((declaration) => code(signatureOf(name, declaration)))
}

function isCommon({ name }: ApiItem): boolean {
  return COMMON_NAMES.includes(name)
}

function isAdvanced({ name }: ApiItem): boolean {
  return ADVANCED_NAMES.includes(name)
}

function isForAdapters({ name }: ApiItem): boolean {
  return ADAPTER_NAMES.includes(name)
}

function hasMembers({ declarations: [first] }: ApiItem): boolean {
  return ts.isClassDeclaration(first) || ts.isInterfaceDeclaration(first)
}

/** Returns whether a member of `item` is inherited from a type that has its own full entry. */
function isDescribedByBase(item: ApiItem, member: ApiItem): boolean {
  const base = declaringTypeOf(member)
  const lists = [COMMON_NAMES, CITED_NAMES, ADAPTER_NAMES]
  return base !== item.name && lists.some((names) => names.includes(base))
}

/** Names the inherited members, with links to the types that describe them. */
function formatInherited(members: readonly ApiItem[]): string {
  const sentences = [...new Set(members.map(declaringTypeOf))].map((base) => {
    const names = members.filter((one) => declaringTypeOf(one) === base).map(({ name }) => name)
    const page = ADAPTER_NAMES.includes(base) ? 'adapter-api.md' : 'api.md'
    return `Inherits ${codeList(names)} from [${code(base)}](${page}#${base.toLowerCase()}).`
  })
  return sentences.join(' ')
}

/**
 * Formats a function or type. Each member of a class gets a heading, whereas the fields of an
 * interface are formatted as a list.
 */
export function formatExport(
  item: ApiItem,
  isListed: (member: ApiItem) => boolean = () => true,
): string {
  const heading = `### ${item.name}`
  if (!hasMembers(item)) return blocks(heading, ...signatures(item), describe(item))
  const listed = membersOf(item).filter((member) => isListed(member))
  const members = listed.filter((member) => !isDescribedByBase(item, member))
  const inherited = formatInherited(listed.filter((member) => isDescribedByBase(item, member)))
  if (ts.isClassDeclaration(item.declarations[0])) {
    const entries = members.map((member) => {
      return blocks(
        `#### ${code(`${item.name}.${member.name}`.replace('.[', '['))}`,
        ...signatures(member),
        describe(member),
      )
    })
    return blocks(heading, describe(item), inherited, ...entries)
  }
  const entries = members.map((member) => {
    return listItem([signatures(member).join(', '), describe(member)].filter(Boolean).join(' · '))
  })
  return blocks(heading, describe(item), inherited, entries.join('\n'))
}

/** Formats a name as the first sentence of its comment. The heading lets other pages link to the name. */
function formatAdvanced({ name, comment }: ApiItem): string {
  const [summary] = comment.text.split(/(?<=\.)\s+(?=[A-Z`])|:?\n\n|:\n(?=- )/)
  return blocks(`### ${name}`, `_For advanced use._ ${sentence(summary)}`)
}

/** Lists each section with its common names. The table doubles as the table of contents. */
function overview(sections: readonly ApiSection[]): string {
  const rows = sections.map(({ title, items }) => {
    const names = items.filter(isCommon).map(({ name }) => code(name))
    return [headingLink(title), names.join(', ') || 'For advanced use only']
  })
  return table(['Section', 'Names that most users need'], rows)
}

/** Omits the types that an entry point such as `gyre/transport` shares with `gyre`. */
function ownExportsOf(entryPoint: string): ApiItem[] {
  const shared = entryPoint === 'gyre' ? [] : exportsOf('gyre')
  return exportsOf(entryPoint).filter(
    (item) => !shared.some(({ symbol }) => symbol === item.symbol),
  )
}

export function adapterApiPage(): string {
  const sections = [...ENTRY_POINTS.keys()].flatMap((entryPoint) => {
    const items = entryPoint === 'gyre/sim' ? [] : ownExportsOf(entryPoint).filter(isForAdapters)
    if (items.length === 0) return []
    return blocks(`## Names from ${code(entryPoint)}`, ...items.map((item) => formatExport(item)))
  })
  return blocks(
    '# API for adapter authors',
    `You need the names on this page only if you [write an adapter](../guides/adapters.md), or your own
[store, discovery source or transport](../guides/adapters.md). They are as stable as the [API for applications](api.md).`,
    ...sections,
  )
}

export function apiPage(): string {
  const sections = apiSections()
  return blocks(
    '# API',
    `This page lists the functions, classes, events and types for applications. Import them from \`gyre\` unless a section names another
entry point. Option types such as \`ClusterOptions\` are described in [Configuration](configuration.md), and the codes
after "Errors:" are described in [Errors](errors.md). Your editor also shows an example for each main method.`,
    `For \`gyre/sim\`, see the [Simulator API](simulator-api.md).`,
    `Most applications start with \`joinCluster\` and either \`entities\` or \`cluster.ring\`, and need only some of the names in
this table. The names that are marked "For advanced use" are equally stable, and your editor shows their details. The names for
adapters, custom stores and transports are in the [API for adapter authors](adapter-api.md).`,
    overview(sections),
    ...sections.map(({ title, introduction, items }) => {
      const current = items.filter((item) => !isForAdapters(item))
      const detailed = current.filter((item) => !isAdvanced(item))
      const commonFirst = detailed.toSorted((a, b) => Number(isCommon(b)) - Number(isCommon(a)))
      return blocks(
        `## ${title}`,
        introduction,
        ...commonFirst.map((item) => formatExport(item)),
        ...current.filter(isAdvanced).map(formatAdvanced),
      )
    }),
  )
}
