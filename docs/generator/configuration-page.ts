import { PROFILE_NAMES, PROFILES } from '../../lib/membership/core/index.js'
import { spellOutRange } from './doc-comment.js'
import { blocks, code, codeList, contents, headingLink, listItem } from './markdown.js'
import { OPTION_GROUPS, type OptionGroup, type OptionSpec } from './option-groups.js'
import type { ApiItem } from './public-api.js'
import { typeOf } from './signature.js'

/** Formats a value as doc comments do, for example 65,536 or 'lan'. */
export function formatValue(value: unknown): string {
  if (typeof value === 'string') return `'${value}'`
  return String(value).replace(/^\d+/, (digits) => digits.replaceAll(/\B(?=(\d{3})+$)/g, ','))
}

function formatLiteral(value: unknown): string {
  return typeof value === 'number' ? formatValue(value) : code(formatValue(value))
}

function formatType({ declarations }: ApiItem, spec: OptionSpec | undefined): string {
  if (spec === undefined) return code(typeOf(declarations[0]))
  if ('range' in spec) return spec.whole ? 'integer' : code('number')
  const isBoolean = typeof spec.choices[0] === 'boolean'
  return code(isBoolean ? 'boolean' : spec.choices.map(formatValue).join(' | '))
}

/** Formats the default of an option. A protocol option can have a different default per profile. */
function formatDefault({ name, comment }: ApiItem, spec: OptionSpec | undefined): string {
  if (spec?.defaults === undefined) {
    return (comment.tags.default ?? '').replace(/^('.*?'|true\b|false\b|\[\]|\{\})/, '`$1`')
  }
  const values = PROFILE_NAMES.map((profile) => {
    return formatLiteral(PROFILES[profile][name as keyof typeof PROFILES.lan])
  })
  if (new Set(values).size === 1) return values[0]
  return values.map((value, i) => `${value} (${code(PROFILE_NAMES[i])})`).join(', ')
}

/**
 * Formats one option. The allowed range is taken from the doc comment. A test checks that this
 * range matches the validation code.
 */
function formatOption(option: ApiItem, { specs, otherType }: OptionGroup): string {
  const spec = specs[option.name]
  // The required options of two overloads are alternatives, which the group's introduction names.
  const isRequired =
    spec === undefined &&
    otherType === undefined &&
    !/^[^:]*\?:/.test(option.declarations[0].getText())
  const byDefault = formatDefault(option, spec).replace(/\.$/, '')
  const facts = [
    `Type: ${formatType(option, spec)}.`,
    isRequired ? 'Required.' : '',
    byDefault === '' ? '' : `Default: ${byDefault}.`,
  ]
  // The introduction of the page states the unit of these options.
  const { text } = option.comment
  const description = option.name.endsWith('Ms')
    ? text.replace(/,\sin\smilliseconds(?=[.,])/, '')
    : text
  return listItem(
    blocks(`**${code(option.name)}** · ${facts.join(' ')}`, spellOutRange(description)),
  )
}

/** Returns the title of the first group that contains an option. Only that group describes it. */
function homeOf({ declarations: [declaration] }: ApiItem): string {
  const home = OPTION_GROUPS.find(({ options }) => {
    return options.some(({ declarations }) => declarations[0] === declaration)
  })
  return (home as OptionGroup).title
}

function formatGroup(group: OptionGroup): string {
  const { title, introduction, options } = group
  const optionsOf = (home: string): ApiItem[] => options.filter((option) => homeOf(option) === home)
  const links = [...new Set(options.map(homeOf))]
    .filter((home) => home !== title)
    .map((home) => {
      const names = codeList(optionsOf(home).map(({ name }) => name))
      return `The options also include ${names}, as described under ${headingLink(home)}.`
    })
  const entries = optionsOf(title).map((option) => formatOption(option, group))
  return blocks(`## ${title}`, introduction, ...entries, ...links)
}

export function configurationPage(): string {
  return blocks(
    '# Configuration',
    `This page lists the options of gyre's functions and methods. An option whose name ends in \`Ms\` is a duration in
milliseconds. gyre rejects an invalid value with a \`BAD_OPTION\` error. For the flags of the \`gyre\` command, see
[Command line](cli.md).`,
    contents(OPTION_GROUPS.map(({ title }) => title)),
    ...OPTION_GROUPS.map(formatGroup),
  )
}
