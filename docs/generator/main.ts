// Writes the generated pages in docs/reference. Run this script with `npm run docs`.
import { writeFileSync } from 'node:fs'
import { format, resolveConfig } from 'prettier'
import { generatePages } from './pages.js'

for (const [path, markdown] of Object.entries(await generatePages())) {
  writeFileSync(path, await format(markdown, { ...(await resolveConfig(path)), filepath: path }))
}
