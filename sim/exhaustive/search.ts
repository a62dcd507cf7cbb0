/** One thing that can happen: its name, and how it changes a state. */
export type Move<S> = readonly [name: string, apply: (state: S) => void]

/** A system of which every behaviour is tried. */
export interface Model<S> {
  readonly start: S
  copy(state: S): S
  /** Equal for equal states. */
  hash(state: S): number
  moves(state: S): Iterable<Move<S>>
  /** What is wrong with a state; undefined: nothing. */
  broken(state: S): string | undefined
}

/** What an exhaustive search has shown. */
export interface Searched {
  /** States that differ from each other. */
  readonly states: number
  /** Moves that were tried. */
  readonly moves: number
  /** The most moves in a row. */
  readonly depth: number
  /** Whether all states within the bounds were reached. */
  readonly complete: boolean
  /** What went wrong first, and the moves that led there. */
  readonly failure?: { readonly what: string; readonly path: readonly string[] }
}

/** A state that was reached, and the way there. */
interface Reached<S> {
  readonly state: S
  /** The state before, by its place in the trail, and the move that led here. */
  readonly before: number
  readonly name: string
}

/**
 * Reaches every state that a model can get into, the nearest first, so that a failure is found by the fewest
 * moves. Gives up after `most` states.
 */
export function searchAll<S>(model: Model<S>, { most }: { readonly most: number }): Searched {
  const search = new BreadthFirstSearch(model)
  let level: readonly Reached<S>[] = [{ state: model.start, before: -1, name: '' }]
  let depth = 0
  for (; level.length > 0; depth++) {
    const next: Reached<S>[] = []
    for (const reached of level) {
      const { states, moves } = search
      if (states >= most) return { states, moves, depth, complete: false }
      const failure = search.expand(reached, next)
      if (failure === undefined) continue
      return { states, moves: search.moves, depth: depth + 1, complete: false, failure }
    }
    level = next
  }
  return { states: search.states, moves: search.moves, depth: depth - 1, complete: true }
}

class BreadthFirstSearch<S> {
  moves = 0
  private readonly model: Model<S>
  private readonly seen: Set<number>
  private readonly trail: Pick<Reached<S>, 'before' | 'name'>[] = []

  constructor(model: Model<S>) {
    this.model = model
    this.seen = new Set([model.hash(model.start)])
  }

  get states(): number {
    return this.seen.size
  }

  /** Tries each move in a state. Adds the states that are new to `next`; returns the first failure. */
  expand({ state, before, name }: Reached<S>, next: Reached<S>[]): Searched['failure'] {
    const { model, seen } = this
    const place = this.trail.push({ before, name }) - 1
    for (const [move, apply] of model.moves(state)) {
      this.moves++
      const copy = model.copy(state)
      const what = this.applyAndCheck(copy, apply)
      if (what !== undefined) return { what, path: [...this.pathTo(place), move] }
      const hash = model.hash(copy)
      if (!seen.has(hash)) next.push({ state: copy, before: place, name: move })
      seen.add(hash)
    }
    return undefined
  }

  private applyAndCheck(state: S, apply: Move<S>[1]): string | undefined {
    try {
      apply(state)
    } catch (error) {
      return String(error)
    }
    return this.model.broken(state)
  }

  private pathTo(place: number): string[] {
    const names: string[] = []
    for (let at = place; at > 0; at = this.trail[at].before) names.unshift(this.trail[at].name)
    return names
  }
}
