// Writes the generated pages in docs/reference. Run this script with `npm run generate`.
import { writeFileSync } from 'node:fs'
import { formatFile } from '../../build/format-file.js'
import { generatePages } from './pages.js'

for (const [path, markdown] of Object.entries(await generatePages())) {
  writeFileSync(path, await formatFile(path, markdown))
}
