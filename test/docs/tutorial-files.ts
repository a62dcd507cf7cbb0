import { readFileSync } from 'node:fs'

/** Returns the files that a reader has at the end of a tutorial. */
export function filesOf(page: string): Record<string, string> {
  const text = readFileSync(page, 'utf8')
  const blocks = /(?:Save\sthis\sas|Append\sthis\sto)\s`([\w.]+)`[^]*?```js\n([^]*?)```/g
  const changes = /In\s`([\w.]+)`,\schange\s`(.*?)`\sto\s`(.*?)`/g
  const files = {}
  for (const [, name, code] of text.matchAll(blocks)) files[name] = (files[name] ?? '') + code
  for (const [, name, from, to] of text.matchAll(changes))
    files[name] = files[name].replace(from, to)
  return files
}
