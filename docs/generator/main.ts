// Writes the generated pages in docs/reference. Run this script with `npm run docs`.
import { writeFileSync } from 'node:fs'
import { format } from 'prettier'
import { generatePages } from './pages.js'

const FORMAT = { parser: 'markdown', printWidth: 120, proseWrap: 'always' } as const

for (const [path, markdown] of Object.entries(await generatePages())) {
  writeFileSync(path, await format(markdown, FORMAT))
}
