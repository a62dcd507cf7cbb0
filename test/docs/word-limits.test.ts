import { globSync, readFileSync } from 'node:fs'
import t from 'tap'

// Keeps the documentation short. Every Markdown file belongs to one part, so moving text to another
// page gains nothing. If a part is too long, delete what a reader does not need, and never compress
// sentences.

const GENERATED =
  /^docs\/reference\/(api|adapter-api|simulator-(api|faults)|configuration|cli|metrics|benchmarks)\.md$/
const SPECIFICATIONS = /^docs\/(internals\/|reference\/(entity-records|storage-layout)\.md$)/
const FOR_USERS = /^(README\.md$|SECURITY\.md$|docs\/)/

const MAX_WORDS = {
  'the manual': 63_250,
  'the generated reference': 54_000,
  'the changelog': 11_500,
  'the text for maintainers and examples': 62_000,
}

function partOf(file: string): keyof typeof MAX_WORDS {
  if (GENERATED.test(file)) return 'the generated reference'
  if (file === 'CHANGELOG.md') return 'the changelog'
  if (FOR_USERS.test(file) && !SPECIFICATIONS.test(file)) return 'the manual'
  return 'the text for maintainers and examples'
}

/** Counts words as `wc -w` does, so code and tables count too. */
const wordsOf = (file: string): number => readFileSync(file, 'utf8').match(/\S+/g)?.length ?? 0

const exclude = ['**/node_modules', '**/dist', 'coverage', 'site/pages']
const files = globSync('**/*.md', { exclude }).map((file) => file.replaceAll('\\', '/'))
const filesByPart = Object.groupBy(files, partOf)

for (const [part, limit] of Object.entries(MAX_WORDS)) {
  t.test(`${part} has at most ${limit} words`, async (t) => {
    const words = filesByPart[part].reduce((sum, file) => sum + wordsOf(file), 0)
    t.ok(words <= limit, `${part} has ${words} words`)
  })
}
