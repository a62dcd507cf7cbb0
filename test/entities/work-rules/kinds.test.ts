import { globSync, readFileSync } from 'node:fs'
import t from 'tap'
import { KINDS } from './kinds.js'

/** These run none of the users' code. */
const INTERNAL = [
  ...['edit', 'wake', 'repair', 'import'].map((kind) => `request ${kind}`),
  'DroppedWorker',
  'PageWorker',
  'SnapshotEntity',
  'WriteCounter',
]
/** These call the handlers of messages and routes, which nothing stores or repeats. See handlers.test.ts. */
const HANDLERS = [
  'isolated cluster/messages/handler-registry.ts',
  'isolated cluster/messages/ordered-receiver.ts',
  'isolated cluster/rings/routing/local-route-handler.ts',
  'isolated cluster/rings/slots/in-flight-work-tracker.ts',
]

/** Finds the workers, the built-in entities, the requests to a lane, and the calls of users' code. */
function sourcesIn(file: string): string[] {
  const text = readFileSync(`lib/${file}`, 'utf8').replaceAll(/\/\*\*.*?\*\//gs, '')
  const classes = text.matchAll(/^[a-z ]*class (\w+)(?:<[^{]*?>)? extends (?:Entity|\w*Worker)\b/gm)
  const requests = text.match(/^export (type \w+Request =.*?\n\n|interface Rewrite .*?\n\n)/gms)
  const isOfLane = /(lane|work)-host\.ts$/.test(file)
  const kinds = isOfLane ? `${requests}`.match(/(?<=kind: ('\w+' \| )*')\w+/g) : null
  return [
    ...classes.map(([, name]) => name),
    ...(kinds ?? []).map((kind) => `request ${kind}`),
    ...(/\bisolated\(/.test(text) ? [`isolated ${file}`] : []),
  ]
}

t.test('every kind of work in the source has a column in the table', async (t) => {
  const files = globSync('**/*.ts', { cwd: 'lib' }).map((file) => file.replaceAll('\\', '/'))
  const columns = Object.values(KINDS).flatMap(({ sources }) => sources)
  t.same(files.flatMap(sourcesIn).toSorted(), [...columns, ...INTERNAL, ...HANDLERS].toSorted())
})
