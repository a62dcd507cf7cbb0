/** The parts of a ring's status that show whether its slots can move. */
interface RingShares {
  readonly name: string
  readonly shares: readonly { readonly id: string; readonly owned: number; readonly due: number }[]
}

/** Returns the rings whose owners have all been drained or have withdrawn, and therefore keep their slots. */
export function keptRings(rings: readonly RingShares[]): string[] {
  return rings
    .filter(
      ({ shares }) => shares.some(({ owned }) => owned > 0) && shares.every(({ due }) => due === 0),
    )
    .map(({ name }) => name)
}

/** Describes a member with weight 0. */
export function drainState(id: string, rings: readonly RingShares[]): string {
  const ownsSlots = rings.some(({ shares }) => shares.some((one) => one.id === id && one.owned > 0))
  return ownsSlots ? 'draining' : 'drained'
}

/** The caveat for the result of `keptRings`. A caveat qualifies the verdict "no problems". */
export const KEPT_SLOTS = 'no member can take the slots of the drained members'

/** Returns the caveat for the entity types whose tasks are all paused. */
export function pausedTypesCaveat(types: readonly string[]): string {
  const others = types.length > 1 ? ` and of ${types.length - 1} more` : ''
  return `all tasks of "${types[0]}"${others} are paused`
}
