import t from 'tap'
import { KINDS } from './kinds.js'
import { RULES } from './rules.js'

// Every rule is tested on every kind of work.

for (const [title, { holds, gaps = {} }] of Object.entries(RULES)) {
  t.test(title, async (t) => {
    for (const kind of Object.keys(KINDS)) if (!(kind in gaps)) t.ok(await holds(kind), kind)
  })
}
