// Guards the field numbers and types of wire protocol version 1. Fields may be added, but changing a field or
// reusing its number would make other releases misread it. See docs/internals/protocol.md.
import { readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import protobuf from 'protobufjs'

const here = dirname(fileURLToPath(import.meta.url))
const FILE = join(here, 'version-1.json')

/** Returns the fields of each message in a .proto file, each described as `number type`. */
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

/** Returns the fields that were changed incompatibly, and the list of all fields including new ones. */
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

/**
 * Records any new fields in version-1.json.
 * @throws Error if an existing field has changed
 */
export function freeze() {
  const { broken, all } = changesIn()
  if (broken.length > 0)
    throw new Error(
      `these fields are frozen in wire version 1 and must not change: ${broken.join(', ')}`,
    )
  writeFileSync(FILE, `${JSON.stringify(all, undefined, 2)}\n`)
}
