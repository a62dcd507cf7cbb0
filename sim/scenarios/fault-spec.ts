import type { Rule } from '../network/packet.js'
import type { Faultable } from '../world/faultable.js'
import { nodesOf, type Fault } from '../plans/plan.js'

/** An argument of a fault: its range, and its value if it is left out (`usual`). */
export interface Argument {
  readonly says: string
  readonly least: number
  readonly most: number
  readonly usual: number
  /** How it is written in a file: a time with its unit, a rate, a plain number, a node, one of words. */
  readonly unit: 'ms' | 'rate' | 'number' | 'node' | readonly string[]
}

/** One kind of fault: what it does, its arguments, and how it begins and ends. */
export interface FaultSpec {
  readonly says: string
  /**
   * What it concerns: `nodes`; packets from some nodes to others (`links`), or all packets; or the sides
   * of a partition (`groups`).
   */
  readonly about: 'nodes' | 'links' | 'groups'
  /** Whether it lasts for a while; otherwise it happens at once, and takes no `for`. */
  readonly lasts: boolean
  /** Its arguments, by name. */
  readonly takes: Readonly<Record<string, Argument>>
  /** Begins the fault; returns a function that ends it. */
  begin(world: Faultable, fault: Fault, salt: number): () => void
}

const NOOP = (): void => {}
export const rate: Argument = {
  says: 'part of the datagrams',
  least: 0,
  most: 1,
  usual: 0.1,
  unit: 'rate',
}

export function ms(says: string, usual: number): Argument {
  return { says, least: 0, most: 3_600_000, usual, unit: 'ms' }
}

export function count(says: string, least: number, most: number, usual: number): Argument {
  return { says, least, most, usual, unit: 'number' }
}

/** A fault with its arguments; those left out have their usual values. */
export interface ResolvedFault extends Fault {
  number(name: string): number
  word(name: string): string
}

export function withDefaults(takes: FaultSpec['takes'], fault: Fault): ResolvedFault {
  return {
    ...fault,
    number: (name) => (fault.with?.[name] ?? takes[name].usual) as number,
    word: (name) => String(fault.with?.[name] ?? takes[name].unit[0]),
  }
}

/** A fault that begins, and ends, at each of its nodes by itself. */
export function onNodes<World extends Faultable = Faultable>(
  says: string,
  takes: FaultSpec['takes'],
  begin: (world: World, node: number, fault: ResolvedFault) => void,
  end?: (world: World, node: number) => void,
): FaultSpec {
  return {
    says,
    takes,
    about: 'nodes',
    lasts: end !== undefined,
    begin(world: World, fault) {
      for (const node of nodesOf(fault)) begin(world, node, withDefaults(takes, fault))
      if (end === undefined) return NOOP
      return () => fault.nodes?.forEach((node) => end(world, node))
    },
  }
}

/** A fault that adds rules to the network for its nodes. */
export function byRules(
  says: string,
  takes: FaultSpec['takes'],
  rules: (world: Faultable, fault: ResolvedFault) => readonly Rule[],
): FaultSpec {
  const begin: FaultSpec['begin'] = (world, fault) => {
    const ends = rules(world, withDefaults(takes, fault)).map((rule) => world.network.add(rule))
    return () => ends.forEach((end) => end())
  }
  return { says, takes, about: 'nodes', lasts: true, begin }
}

/** A fault that adds one rule to the network, for packets from some nodes to others. */
export function onLinks(
  says: string,
  takes: FaultSpec['takes'],
  rule: (fault: ResolvedFault, salt: number) => Rule,
): FaultSpec {
  const begin: FaultSpec['begin'] = (world, fault, salt) => {
    return world.network.add(rule(withDefaults(takes, fault), salt))
  }
  return { says, takes, about: 'links', lasts: true, begin }
}
