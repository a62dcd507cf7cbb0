import { readdirSync, readFileSync } from 'node:fs'
import t from 'tap'

// An error's message can name tables, addresses and members, so printed code must not respond with it.

const RESPONSE = /\.(end|send|write|text|json|close)\(/
const ERROR_TEXT = /\berr(or)?\??\.(message|stack|cause)|String\(err(or)?\)|\$\{err(or)?\}/

t.test(
  'no template, example or page of the manual responds with the text of an error',
  async (t) => {
    const files = ['examples', 'docs']
      .flatMap((top) => readdirSync(top, { recursive: true }).map((path) => `${top}/${path}`))
      .filter((path) => /\.(js|ts|md)$/.test(path) && !path.includes('node_modules'))
    const found = [...files, 'README.md'].flatMap((file) => {
      const lines = readFileSync(file, 'utf8').split('\n')
      return lines
        .filter((line) => RESPONSE.test(line) && ERROR_TEXT.test(line))
        .map((line) => `${file}: ${line.trim()}`)
    })
    t.same(found, [])
  },
)
