// What version 1 of the wire has: the number and type of each field. Fields may come, but none changes, and no number is
// used again: members of other releases would read something else. See docs/reference/compatibility.md.
import { readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import protobuf from 'protobufjs'

const here = dirname(fileURLToPath(import.meta.url))
const FILE = join(here, 'version-1.json')

/** The fields of each message of the contract, as `number type`. */
export function fieldsOf(text = readFileSync(join(here, 'gyre.proto'), 'utf8')) {
  const { root } = protobuf.parse(text)
  const messages = root.lookup('gyre').nestedArray.filter((one) => one instanceof protobuf.Type)
  return Object.fromEntries(
    messages.map((message) => {
      const fields = message.fieldsArray.map(({ name, id, type, repeated }) => {
        return [name, `${id} ${repeated ? 'repeated ' : ''}${type}`]
      })
      return [message.name, Object.fromEntries(fields)]
    }),
  )
}

/** What has changed that must not; and all fields, with those that are new. */
export function changesIn(now = fieldsOf(), frozen = JSON.parse(readFileSync(FILE, 'utf8'))) {
  const broken = Object.entries(frozen).flatMap(([message, fields]) => {
    const changed = Object.entries(fields).filter(([name, field]) => now[message]?.[name] !== field)
    const used = new Map(Object.entries(fields).map(([name, field]) => [field.split(' ')[0], name]))
    const reused = Object.entries(now[message] ?? {}).filter(([name, field]) => {
      return (used.get(field.split(' ')[0]) ?? name) !== name
    })
    return [...changed, ...reused].map(([name]) => `${message}.${name}`)
  })
  return { broken: [...new Set(broken)], all: { ...frozen, ...now } }
}

/** Keeps the fields that are new. @throws Error if one has changed */
export function freeze() {
  const { broken, all } = changesIn()
  if (broken.length > 0)
    throw new Error(`version 1 of the wire has other fields: ${broken.join(', ')}`)
  writeFileSync(FILE, `${JSON.stringify(all, undefined, 2)}\n`)
}
