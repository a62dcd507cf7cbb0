/**
 * A state transition. It consists of a name, which is shown in reports, and a function that
 * modifies the state in place.
 */
export type Move<S> = readonly [name: string, apply: (state: S) => void]

/** A state machine whose reachable states `searchAll` explores exhaustively. */
export interface Model<S> {
  readonly start: S
  copy(state: S): S
  /** Returns a hash of the state. Equal states must have equal hashes. */
  hash(state: S): number
  moves(state: S): Iterable<Move<S>>
  /**
   * Returns a description of the invariant that the state violates, or undefined if the state is
   * valid.
   */
  broken(state: S): string | undefined
}

/** The result of an exhaustive search. */
export interface Searched {
  /** The number of distinct states that were visited. */
  readonly states: number
  /** The number of state transitions that were tried. */
  readonly moves: number
  /** The length of the longest sequence of transitions that was explored. */
  readonly depth: number
  /** True if every reachable state was visited. */
  readonly complete: boolean
  /** The first violation that was found, and the sequence of moves that leads to it. */
  readonly failure?: { readonly what: string; readonly path: readonly string[] }
}

/** A visited state, with a link to its predecessor so that the path can be reconstructed. */
interface Reached<S> {
  readonly state: S
  /**
   * The index of the previous state in the search's `trail`. `name` is the move that led from that
   * state to this one.
   */
  readonly before: number
  readonly name: string
}

/**
 * Visits every reachable state of a model in breadth-first order, so that a violation is reported
 * with the shortest sequence of moves. Stops after `most` states.
 *
 * @example
 * const { failure } = searchAll(model, { most: 100_000 })
 * if (failure) console.log(failure.what, failure.path)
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

  /**
   * Tries every transition from a state and adds the unvisited successor states to `next`. Returns
   * the first violation, if there is one.
   */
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
