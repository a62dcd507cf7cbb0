import { readdirSync, readFileSync } from 'node:fs'
import t from 'tap'
import {
  ADAPTER_NAMES,
  ADVANCED_NAMES,
  CITED_NAMES,
  COMMON_NAMES,
} from '../../docs/generator/audiences.js'
import { formatValue } from '../../docs/generator/configuration-page.js'
import { OPTION_GROUPS } from '../../docs/generator/option-groups.js'
import { generatePages } from '../../docs/generator/pages.js'
import { ENTRY_POINTS, exportNamed, exportsOf, membersOf } from '../../docs/generator/public-api.js'
import { FAMILIES } from '../../lib/observe/metrics.js'
import { ENTITY_READ_PATHS } from '../../lib/observe/entity-routes.js'
import { ACTIONS } from '../../lib/observe/operator-actions.js'
import { COMMANDS } from '../../lib/cli/dispatch.js'
import { ADMIN_COMMANDS } from '../../lib/cli/admin/admin-commands.js'

// These tests check that the pages in docs/reference are complete and up to date. Each test takes a
// list from the source code and expects that no entry is missing from the corresponding page.

const read = (file: string): string => readFileSync(file, 'utf8')
const page = (name: string): string => read(`docs/reference/${name}.md`)

/** Returns the part of a page that lies under a second-level heading. */
function section(name: string, heading: string): string {
  const sections = page(name).split(/^## /m)
  return sections.find((text) => text.startsWith(`${heading}\n`)) ?? ''
}

/**
 * Returns the first capture group of every match. Throws if there is no match, so that a
 * refactoring cannot silently disable a test.
 */
function findAll(text: string, pattern: RegExp): string[] {
  const found = [...text.matchAll(pattern)].map(([, name]) => name)
  if (found.length === 0) throw new Error(`${pattern} matches nothing`)
  return found
}

/** Describes each name that appears in only one of the two lists. */
function differences(inCode: readonly string[], inPage: readonly string[]): string[] {
  return [
    ...inCode.filter((name) => !inPage.includes(name)).map((name) => `undocumented: ${name}`),
    ...inPage.filter((name) => !inCode.includes(name)).map((name) => `not in the code: ${name}`),
  ]
}

/** Matches the bold name at the start of a list entry. */
const ENTRY = /^- \*\*`([\w-]+)`\*\*/gm

/** The exports of the library. The simulator has a page of its own. */
const DOCUMENTED_EXPORTS = [...ENTRY_POINTS.keys()]
  .filter((name) => name !== 'gyre/sim')
  .flatMap(exportsOf)

const OPTIONS = OPTION_GROUPS.flatMap(({ title, options, specs }) => {
  return options.map((option) => ({
    ...option,
    label: `${title}: ${option.name}`,
    spec: specs[option.name],
  }))
})

/**
 * Normalises text so that formatting differences are ignored, which avoids running oxfmt in this
 * test.
 */
function withoutFormatting(markdown: string): string {
  return markdown.replaceAll(/[\s\\]/g, '').replaceAll(/-{3,}/g, '---')
}

t.test('every generated page matches the output of `npm run generate`', async (t) => {
  const stale = Object.entries(await generatePages())
    .filter(([path, markdown]) => withoutFormatting(read(path)) !== withoutFormatting(markdown))
    .map(([path]) => path)
  t.same(stale, [])
})

t.test(
  'every export is on an API page, or has its options on the configuration page',
  async (t) => {
    const documented = [
      ...findAll(page('api') + page('adapter-api'), /^### (\w+)$/gm),
      ...OPTION_GROUPS.flatMap(({ type, otherType }) => [type, otherType]),
      // These two types list the protocol options and the error codes, which other tests check.
      'ProtocolOptions',
      'GyreErrorCode',
    ]
    const missing = DOCUMENTED_EXPORTS.filter(({ name }) => !documented.includes(name))
    t.same(
      missing.map(({ name }) => name),
      [],
    )
  },
)

t.test('every export of gyre/sim is on the simulator API page', async (t) => {
  const exported = exportsOf('gyre/sim').map(({ name }) => name)
  // The configuration page lists these options.
  const documented = [...findAll(page('simulator-api'), /^### (\w+)$/gm), 'SimulateOptions']
  t.same(differences(exported, documented), [])
})

t.test('every name on the API pages is classified by its audience', async (t) => {
  const names = findAll(page('api'), /^### (\w+)$/gm)
  const hint = 'docs/generator/audiences.ts lists each name exactly once'
  t.same([...COMMON_NAMES, ...CITED_NAMES, ...ADVANCED_NAMES].toSorted(), names.toSorted(), hint)
  const forAdapters = findAll(page('adapter-api'), /^### (\w+)$/gm)
  t.same(ADAPTER_NAMES.toSorted(), forAdapters.toSorted(), hint)
  const marked = findAll(page('api'), /^### (\w+)\n\n_For advanced use\._ [^.\s]/gm)
  t.same(
    differences(ADVANCED_NAMES, marked),
    [],
    'exactly the advanced names are marked and summarised',
  )
})

t.test('every method and event of the main classes is described on the API page', async (t) => {
  const text = page('api')
  const classes = ['Cluster', 'ClusterRing', 'Route', 'Topic', 'ClusterState', 'ClusterKeys']
  const missing = [...classes, 'ClusterEvents', 'ClusterRingEvents'].flatMap((type) => {
    const listing = text.split(/^### /m).find((part) => part.startsWith(`${type}\n`)) ?? ''
    return membersOf(exportNamed('gyre', type))
      .filter(({ name, comment }) => comment.text === '' || !listing.includes(`\`${name}`))
      .map(({ name }) => `${type}.${name}`)
  })
  t.same(missing, [])
})

t.test('every option of every exported options type is on the configuration page', async (t) => {
  const listed = new Set(
    OPTION_GROUPS.flatMap(({ title, options }) => {
      const names = findAll(section('configuration', title), ENTRY)
      return options.filter(({ name }) => names.includes(name)).map((one) => one.declarations[0])
    }),
  )
  const missing = DOCUMENTED_EXPORTS.filter(({ name }) => name.endsWith('Options')).flatMap(
    (type) => {
      return membersOf(type)
        .filter(({ declarations }) => !listed.has(declarations[0]))
        .map(({ name }) => `${type.name}.${name}`)
    },
  )
  t.same(missing, [])
})

t.test('every option has a description', async (t) => {
  const undescribed = OPTIONS.filter(({ comment }) => comment.text === '')
  t.same(
    undescribed.map(({ label }) => label),
    [],
  )
})

t.test('the comment of each numeric option states the validated range exactly once', async (t) => {
  const wrong = OPTIONS.filter(({ comment, spec }) => {
    if (spec === undefined || !('range' in spec)) return false
    const [min, max] = spec.range.map(formatValue)
    const ranges = comment.text.matchAll(
      /(?:Range|range\sis|from)\s([\d,.]+)(?:…|\sto\s)([\d,.]*\d)/g,
    )
    return [...ranges].filter(([, from, to]) => from === min && to === max).length !== 1
  })
  t.same(
    wrong.map(({ label }) => label),
    [],
  )
})

t.test('the comment of each option states the default that the code uses', async (t) => {
  const wrong = OPTIONS.filter(({ comment, spec }) => {
    if (spec === undefined) return false
    const [stated] = (comment.tags.default ?? '').split(/[\s:(]/)
    return spec.default === undefined ? stated === '' : stated !== formatValue(spec.default)
  })
  t.same(
    wrong.map(({ label }) => label),
    [],
  )
})

t.test('every numeric default in a validated group comes from its option table', async (t) => {
  const missing = OPTION_GROUPS.filter(({ specs }) => Object.keys(specs).length > 0).flatMap(
    ({ options, specs }) => {
      return options.filter(
        ({ name, comment }) => /^\d/.test(comment.tags.default ?? '') && !specs[name],
      )
    },
  )
  // The weight is validated together with the other member metadata, because it can change at run time.
  t.same(
    missing.map(({ name }) => name),
    ['weight'],
  )
})

t.test('every command is on the command line page', async (t) => {
  const commands = Object.keys({ ...COMMANDS, ...ADMIN_COMMANDS })
  t.same(differences(commands, findAll(page('cli'), /^### gyre (\w+)$/gm)), [])
})

t.test('every read-only route is on the admin API page', async (t) => {
  const source = ['index', 'status-endpoints'].map((name) => read(`lib/observe/${name}.ts`))
  const comparison = /\b(?:path|pathname|first|what) [!=]== '\/?(\w*)'/g
  const segments = findAll(source.join('\n'), comparison).filter((name) => name !== 'actions')
  segments.push(...ENTITY_READ_PATHS.map((path) => path.split('/')[1]))
  const documented = findAll(page('admin-api'), /^### `GET \/(?:rings\/NAME\/)?([a-z]*)/gm)
  t.same(differences(segments, documented), [])
})

t.test('every action is on the admin API page', async (t) => {
  const actions = Object.keys(ACTIONS)
  t.same(differences(actions, findAll(page('admin-api'), /^### `POST \/actions\/([\w-]+)/gm)), [])
})

t.test('every server-sent event is on the admin API page', async (t) => {
  const source = read('lib/observe/cluster-event-stream.ts')
  const events = findAll(source, /\.publish\w*\(\s*'(\w+)'/g)
  t.same(differences(events, findAll(page('admin-api'), /^\| `(\w+)`/gm)), [])
})

t.test('every metric is on the metrics page', async (t) => {
  const metrics = FAMILIES.map(({ name }) => name)
  t.same(differences(metrics, findAll(section('metrics', 'Metrics'), ENTRY)), [])
})

t.test('every log event is on the metrics page', async (t) => {
  const source = (readdirSync('lib', { recursive: true }) as string[])
    .filter((file) => file.endsWith('.ts') && !file.startsWith('cli'))
    .map((file) => read(`lib/${file}`))
  const events = findAll(source.join('\n'), /\{\s*event: '([\w-]+)'/g)
  t.same(differences(events, findAll(section('metrics', 'Log events'), ENTRY)), [])
})

t.test('every event that the agent prints is on the metrics page', async (t) => {
  const [union] = findAll(read('lib/cli/agent-log.ts'), /readonly event:([^]*?)readonly/g)
  const events = findAll(union, /'([\w-]+)'/g)
  t.same(differences(events, findAll(section('metrics', 'Agent events'), ENTRY)), [])
})

t.test('every error code has a section on the errors page', async (t) => {
  const codes = findAll(read('lib/base/error.ts'), /^ {2}\| '([A-Z_]+)'/gm)
  t.same(differences(codes, findAll(page('errors'), /^### ([A-Z_]+)$/gm)), [])
})
