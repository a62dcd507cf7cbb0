import { readFileSync } from 'node:fs'
import { extname } from 'node:path'
import { format } from 'oxfmt'

const { overrides, ...defaults } = JSON.parse(
  readFileSync(new URL('../.oxfmtrc.json', import.meta.url), 'utf8'),
)

/** Formats generated text as `npm run format` would format the file at `path`. */
export async function formatFile(path, text) {
  const override = overrides.find(({ files }) => files.includes(`*${extname(path)}`))
  const { code, errors } = await format(path, text, { ...defaults, ...override?.options })
  if (errors.length > 0) throw new Error(`cannot format "${path}": ${errors[0].message}`)
  return code
}
