// A live object keeps a copy of a document, and saves each edit.
// BUG: a save checks no version, so two owners overwrite each other's edits in a split brain.
// Check: acknowledged orders
import { entities } from 'gyre/entities'
import { objectsOnRing } from 'gyre/objects'
import { Document, cluster, options, serve } from '../order-kit.js'

const saved = entities(cluster, 'saved', Document, options)
const ring = cluster.ring('documents', { slots: 16 })
const open = async (key) => ({ copy: await saved.get(key).load() })
const documents = objectsOnRing(ring, { open, close() {} })
async function edit(document, key, line) {
  const { version, lines } = document.copy ?? (await saved.get(key).load())
  document.copy = undefined
  if (!(await saved.get(key).save(version, [...lines, line]))) throw new Error('conflict')
  document.copy = { version: version + 1, lines: [...lines, line] }
}
const edits = ring.route('edit')
edits.handle(({ key, body }) => documents.use(key, (document) => edit(document, key, body)), {
  exclusive: true,
})
serve({
  order: (line) => edits.forward('notes', line),
  read: async () => (await saved.get('notes').load()).lines,
})
