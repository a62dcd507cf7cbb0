import { readFileSync } from 'node:fs'
import t from 'tap'
import { checker, exportNamed, isInternal } from '../../docs/generator/public-api.js'

// The schema of the status is written by hand, so these tests compare the schema with `ClusterStatus`.

const STATUS = checker.getDeclaredTypeOfSymbol(exportNamed('gyre', 'ClusterStatus').symbol)
const readSchema = () => JSON.parse(readFileSync('docs/status.schema.json', 'utf8'))

/** Describes each field and each enumerated value on which a type and its schema disagree. */
function differences(nullable, schema, path) {
  const type = checker.getNonNullableType(nullable)
  if (schema.enum) {
    const values = (type.types ?? [type]).flatMap(({ value }) => value ?? [])
    const rejected = values.filter((value) => !schema.enum.includes(value))
    return rejected.map((value) => `${path} can be "${value}", which the schema rejects`)
  }
  if (schema.items) return differences(checker.getTypeArguments(type)[0], schema.items, `${path}[]`)
  if (!schema.properties) return []
  const fields = checker.getPropertiesOfType(type)
  const stale = Object.keys(schema.properties)
    .filter((name) => fields.every((field) => field.name !== name))
    .map((name) => `${path}.${name} is not in the type`)
  return stale.concat(
    fields.flatMap((field) => {
      const [described, at] = [schema.properties[field.name], `${path}.${field.name}`]
      if (described) return differences(checker.getTypeOfSymbol(field), described, at)
      return schema.additionalProperties || isInternal(field) ? [] : `${at} is not in the schema`
    }),
  )
}

t.test('docs/status.schema.json describes every field of the status, and no other', async (t) => {
  t.same(differences(STATUS, readSchema(), 'status'), [])
})

t.test('the comparison finds a missing field, a stale field and a missing value', async (t) => {
  const schema = readSchema()
  const { properties } = schema.properties.members.items
  delete properties.id
  properties.colour = { type: 'string' }
  properties.state.enum = properties.state.enum.filter((value) => value !== 'suspect')
  t.same(differences(STATUS, schema, 'status'), [
    'status.members[].colour is not in the type',
    'status.members[].id is not in the schema',
    'status.members[].state can be "suspect", which the schema rejects',
  ])
})
