import type { Model } from '../../../sim/histories/linearizable.js'
import type { EditKind } from './procedure-plan.js'

/**
 * An operation on a journal that an operator edits. `swap` and `schedule` are calls. `back off`
 * imports a record whose alarm has failed, and waits for a distant retry. `queue` imports a record
 * with a message that cannot be delivered.
 */
export interface Edit {
  readonly kind: EditKind | 'swap' | 'schedule' | 'back off' | 'queue'
  readonly value: string
}

/** The previous value for a call. For a repair or an import, whether it has changed the entity. */
export type EditResult = string | boolean

interface State {
  /** The value is empty if the entity does not exist. */
  readonly value: string
  /** The journal's alarm, task or message. Work that is `due` can finish at any time. */
  readonly work: 'none' | 'scheduled' | 'queued' | 'failed' | 'due'
}

const ABSENT: State = { value: '', work: 'none' }

/** The sequential specification of calls, repairs and imports. */
export const EDITS: Model<State, Edit, EditResult> = {
  initial: ABSENT,
  step(state, edit, output) {
    const [next, expected = output] = apply(state, edit)
    return output === undefined || output === expected ? next : undefined
  },
  keyOf: ({ value, work }) => `${value} ${work}`,
}

/** Returns the next state and the result. The result is undefined if both results are possible. */
function apply(state: State, { kind, value }: Edit): [State, EditResult | undefined] {
  const { work } = state
  const exists = state.value !== ''
  switch (kind) {
    case 'swap':
      return [{ value, work }, state.value]
    case 'schedule':
      return [{ value, work: 'scheduled' }, state.value]
    case 'back off':
      return [{ value, work: 'failed' }, true]
    case 'queue':
      return [{ value, work: 'queued' }, true]
    case 'retry':
      if (work === 'failed') return [{ ...state, work: 'due' }, true]
      return [state, work === 'due' ? undefined : work === 'queued']
    case 'cancel':
      return [{ ...state, work: 'none' }, work === 'due' ? undefined : work !== 'none']
    case 'replace':
      return [{ value, work }, true]
    case 'delete':
      return [ABSENT, exists]
    case 'import':
      return [exists ? state : { value, work }, !exists]
    case 'overwrite':
      return [{ value, work: 'none' }, true]
  }
}
