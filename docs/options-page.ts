// Makes docs/reference/configuration.md from the tables of options and their documentation: `npm run docs`.
import { readFileSync, writeFileSync } from 'node:fs'
import type { ChoiceOptionSpec, NumberOptionSpec } from '../lib/base/option-validation.js'
import { JOIN_ROWS } from '../lib/cluster/joining/cluster-options.js'
import { CALL_ROWS } from '../lib/cluster/messages/message.js'
import { RING_OPTION_SPECS } from '../lib/cluster/rings/options/ring-settings.js'
import { ROUTE_OPTION_SPECS } from '../lib/cluster/rings/routing/served-route.js'
import { EXPERIMENTS } from '../lib/core/options/experiment-options.js'
import { OPERATION, type OPTIONS, type OptionRow } from '../lib/core/options/protocol-options.js'
import { PROFILES, type ProfileName } from '../lib/core/index.js'
import { HTTP_OPTION_SPECS } from '../lib/adapters/http/listener-options.js'
import { PLACEMENT_ROWS } from '../lib/ring/index.js'

type Row = (NumberOptionSpec | ChoiceOptionSpec) & {
  readonly default: number | string | boolean | undefined
}

/** A group of options: where each is documented, and its table. */
export interface Group {
  readonly title: string
  readonly says: string
  readonly file: string
  readonly rows: Readonly<Record<string, Row>>
  /** With defaults by profile. */
  readonly profiles?: boolean
}

/** Rows of the protocol's table; their default is that of `lan`. */
function protocol(column: Readonly<Record<string, OptionRow>>): Group['rows'] {
  const rows = Object.entries(column)
  return Object.fromEntries(
    rows.map(([name, row]) => [name, { ...row, default: row.defaults.lan }]),
  )
}

export const GROUPS: readonly Group[] = [
  {
    title: 'Joining',
    says: 'Numbers among the options of `joinCluster`.',
    file: 'lib/cluster/joining/cluster-options.ts',
    rows: JOIN_ROWS,
  },
  {
    title: 'Rings',
    says: 'Options of `cluster.ring`.',
    file: 'lib/cluster/rings/options/ring-settings.ts',
    rows: RING_OPTION_SPECS,
  },
  {
    title: 'Placement of rings',
    says: 'Options of `cluster.ring`, and of `Ring` of `gyre/ring`.',
    file: 'lib/ring/ring-options.ts',
    rows: PLACEMENT_ROWS,
  },
  {
    title: 'HTTP',
    says: 'Numbers among the options of `httpOnRing` of `gyre/http`.',
    file: 'lib/adapters/http/listener-options.ts',
    rows: HTTP_OPTION_SPECS,
  },
  {
    title: 'Routes',
    says: 'Options of `ring.handle`.',
    file: 'lib/cluster/rings/routing/served-route.ts',
    rows: ROUTE_OPTION_SPECS,
  },
  {
    title: 'Calls',
    says: 'Options of `cluster.request`, `cluster.query` and `ring.forward`.',
    file: 'lib/cluster/messages/message.ts',
    rows: CALL_ROWS,
  },
  {
    title: 'Protocol',
    says: `The option \`protocol\` of \`joinCluster\`. The option \`profile\` sets the defaults: \`local\`, \`lan\` or \`wan\`.`,
    file: 'lib/core/options/protocol-options.ts',
    rows: protocol(OPERATION),
    profiles: true,
  },
  {
    title: 'Protocol: for experiments',
    says: 'These switch single mechanisms, to measure what each is good for. In production leave them as they are.',
    file: 'lib/core/options/experiment-options.ts',
    rows: protocol(EXPERIMENTS),
    profiles: true,
  },
]

/** What the comment of an option says, its `@default` apart; undefined: it has none. */
export function commentOf(
  file: string,
  name: string,
): { readonly text: string; readonly byDefault: string } | undefined {
  const source = readFileSync(file, 'utf8')
  const at = new RegExp(`/\\*\\*((?:(?!\\*/)[^])*)\\*/\\s*(?:readonly )?${name}\\??: `).exec(source)
  if (at === null) return undefined
  const [comment] = at[1].split('@category')
  const lines = comment.split('\n').map((line) => line.replace(/^\s*\*? ?/, ''))
  const [text, byDefault = ''] = lines.join(' ').split('@default')
  return { text: squeeze(text), byDefault: squeeze(byDefault) }
}

function squeeze(text: string): string {
  return text.replaceAll(/\s+/g, ' ').trim()
}

/** A value as documentation has it: 65,536, `'lan'`. */
export function shown(value: unknown): string {
  if (typeof value === 'string') return `'${value}'`
  const [whole, part] = String(value).split('.')
  const grouped = whole.replaceAll(/\B(?=(\d{3})+$)/g, ',')
  return part === undefined ? grouped : `${grouped}.${part}`
}

/** The range of a number, or the choices. */
export function rangeOf(row: NumberOptionSpec | ChoiceOptionSpec): string {
  if ('choices' in row) return row.choices.map((choice) => shown(choice)).join(', ')
  return row.range.map((bound) => shown(bound)).join('…')
}

function cell(text: string): string {
  return text.replaceAll('|', '\\|')
}

/** Describes an option, without its range, which has a column of its own. */
function saysOf(text: string, row: Row): string {
  const range = `Range ${rangeOf(row)}`
  const at = text.indexOf(range)
  if (at < 0) return text
  const rest = text.slice(at + range.length).replace(/^[.;,] ?/, '')
  const after = rest === '' ? '' : rest[0].toUpperCase() + rest.slice(1)
  return `${text.slice(0, at)}${after}`.trim()
}

/** The table of a group. */
function table({ file, rows, profiles = false }: Group): string {
  const names = profiles ? (Object.keys(PROFILES) as ProfileName[]).slice(0, 3) : []
  const defaults = profiles ? names.map((name) => `\`${name}\``) : ['default']
  const head = ['option', ...defaults, 'values', 'what it does']
  const lines = Object.entries(rows).map(([name, row]) => {
    const { text, byDefault } = commentOf(file, name) ?? { text: '', byDefault: '' }
    const values = profiles
      ? names.map((profile) => shown(PROFILES[profile][name as keyof typeof OPTIONS]))
      : [row.default === undefined ? byDefault : shown(row.default)]
    const kind = 'whole' in row && row.whole ? ', whole' : ''
    const cells = [`\`${name}\``, ...values, rangeOf(row) + kind, saysOf(text, row)]
    return `| ${cells.map(cell).join(' | ')} |`
  })
  return [`| ${head.join(' | ')} |`, `|${' --- |'.repeat(head.length)}`, ...lines].join('\n')
}

/** The whole page. */
export function optionsPage(): string {
  const parts = [
    `# Options

Numbers and choices with their defaults. Texts, callbacks and lists are documented in the types. A value out of range is refused with
\`BAD_OPTION\`. Made from the code by \`npm run docs\`.`,
    ...GROUPS.map((group) => `## ${group.title}\n\n${group.says}\n\n${table(group)}`),
  ]
  return `${parts.join('\n\n')}\n`
}

if (process.argv.includes('--write'))
  writeFileSync('docs/reference/configuration.md', optionsPage())
