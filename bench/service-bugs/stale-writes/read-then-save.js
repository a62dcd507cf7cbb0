// An exclusive route loads a document from an entity, and saves the document with a further line.
// BUG: the save checks no version, so an owner that has paused after its load erases its successor's lines.
// Check: acknowledged orders
import { entities } from 'gyre/entities'
import { Document, cluster, options, serve } from '../order-kit.js'

const documents = entities(cluster, 'documents', Document, options)
const edits = cluster.ring('edits', { slots: 16 }).route('edit')
edits.handle(
  async ({ key, body }) => {
    const { version, lines } = await documents.get(key).load()
    if (!(await documents.get(key).save(version, [...lines, body]))) throw new Error('conflict')
  },
  { exclusive: true },
)
serve({
  order: (line) => edits.forward('notes', line),
  read: async () => (await documents.get('notes').load()).lines,
})
