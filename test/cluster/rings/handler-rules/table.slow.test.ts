import t from 'tap'
import { KINDS } from './kinds.js'
import { RULES } from './rules.js'

// Tests every rule of a ring on every kind of handler. To test the previous release, build it, and run:
//
//     GYRE_CHECKOUT=.released/COMMIT node --import=./test/typescript.mjs FILE

for (const { title, subject, check } of RULES) {
  for (const [name, kind] of Object.entries(KINDS)) {
    const reason = kind.exemptions?.[subject] ?? kind.exemptions?.all
    if (reason === undefined) t.test(`${title} (${name})`, (t) => check(t, kind))
    else t.comment(`${title} (${name}) does not apply, because ${reason}`)
  }
}
