import t from 'tap'
import { type Form, replaced, TOKENS_ONLY, VERSIONED } from './fencing-code.js'
import { OUTAGE, SPLIT_BRAIN } from './fencing-plans.js'
import { CARTS, LIVE_OBJECTS, LOST, recipeOf } from './fencing-services.js'
import { prepareRecipe } from './recipe-run.js'

/** A member with live objects takes slots in a minority only after 30 s, so the partition must last longer. */
const BOTH = {
  durationMs: 56_000,
  faults: [...OUTAGE.faults, { ...SPLIT_BRAIN.faults[0], forMs: 48_000 }],
}

t.test('a late write erases confirmed writes unless versions are compared', async (t) => {
  await t.resolves(prepareRecipe(t, recipeOf(CARTS, VERSIONED.pg))(OUTAGE))
  await t.rejects(prepareRecipe(t, recipeOf(CARTS, TOKENS_ONLY.row))(OUTAGE), LOST)
})

t.test('a live object does not overwrite the saves of another owner', async (t) => {
  await t.resolves(prepareRecipe(t, recipeOf(LIVE_OBJECTS, VERSIONED.pg))(BOTH))
  const mainOf = (form: Form) => {
    return replaced(LIVE_OBJECTS.mainOf(form), 'stored.version !== loadedVersion', 'false')
  }
  await t.rejects(prepareRecipe(t, recipeOf({ ...LIVE_OBJECTS, mainOf }, VERSIONED.pg))(BOTH), LOST)
})
