import t from 'tap'
import { pageKey } from '../../../../lib/entities/stores/page-rows.js'
import { findPageProblem } from '../../entities/page-audit.js'

t.test('a page of an entity that has no row has been left behind', async (t) => {
  const keys: string[] = []
  const process: any = {
    node: { store: { entities: { open: () => ({ keys: async () => ({ keys }) }) } } },
    journals: { ring: { name: 'journals' } },
    table: { load: async () => undefined },
  }
  t.equal(await findPageProblem(process, [process], 'fay'), undefined)
  keys.push(pageKey('fay', 'id', 0))
  t.match(await findPageProblem(process, [process], 'fay'), 'has been left behind')
})

t.test('an entity that is still due for page work fails the audit', async (t) => {
  const process: any = { table: { load: async () => ({ wakeAt: 0 }) } }
  t.match(await findPageProblem(process, [process], 'fay'), 'of "fay" are still waiting')
})
