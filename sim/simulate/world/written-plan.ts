// Rejects the faults that a user has written, but that the simulator could not apply as written.
// Random faults are exempt, because they contain deliberate bridges and fields that their kind ignores.
import { inspect } from 'node:util'
import { others, type Fault } from '../../plans/plan.js'
import { SimError } from '../../plans/sim-error.js'
import type { Argument } from '../../scenarios/fault-spec.js'
import { FAULTS } from '../../scenarios/faults.js'
import { bridgeCuts } from '../faults/bridge-cuts.js'
import { describeNodes } from '../faults/fault-descriptions.js'
import type { DescribedFault } from '../faults/injected-faults.js'

export function labelOf({ kind, atMs }: DescribedFault): string {
  return `the fault "${kind}" at ${atMs} ms`
}

/**
 * `fault` must have passed `checkFault`.
 *
 * @throws SimError `USAGE` if the simulator would ignore a part of the fault
 */
export function checkWrittenFault(fault: Fault, total: number): void {
  const [problem] = ignoredFields(fault)
  if (problem !== undefined) throw new SimError('USAGE', `${labelOf(fault)} ${problem}`)
  checkTargets(fault, total)
}

/** @throws SimError `USAGE` if the nodes of a fault cannot produce the effect that its kind names */
export function checkTargets(fault: DescribedFault, total: number): void {
  const { kind, groups = [] } = fault
  const remedy = emptyTarget(fault, total)
  if (remedy !== undefined)
    throw new SimError('USAGE', `${labelOf(fault)} would have no effect; ${remedy}`)
  const unnamed = kind === 'partition' ? others(total, groups.flat()) : []
  if (unnamed.length === 0) return
  throw new SimError(
    'USAGE',
    `the partition ${JSON.stringify(groups)} omits ${describeNodes(unnamed, total)}, which could still reach every node, so the cluster might not split; ` +
      'put every node in a group, or cut both directions between two groups for a deliberate bridge, as in world.cut(a, b) and world.cut(b, a)',
  )
}

function emptyTarget(fault: DescribedFault, total: number): string | undefined {
  const { kind, nodes = [], groups = [] } = fault
  const empty = (['nodes', 'from', 'to'] as const).find((name) => fault[name]?.length === 0)
  if (empty !== undefined) return `list at least one node in "${empty}"`
  if (kind === 'partition' && groups.some(({ length }) => length === total))
    return 'put the nodes in at least two groups'
  const needsNodes = kind === 'bridge' && nodes.length > 0 && bridgeCuts(nodes, total).length === 0
  return needsNodes ? 'use at least three nodes' : undefined
}

function* ignoredFields(fault: Fault): Generator<string> {
  const { kind, forMs, trigger, untilSettled } = fault
  const { about, lasts, takes } = FAULTS[kind]
  // The nodes of a triggered fault select the writer, and a `packet` fault counts all links.
  const used = about !== 'links' ? [about] : kind === 'packet' ? [] : ['from', 'to']
  for (const name of ['nodes', 'from', 'to', 'groups'] as const) {
    if (fault[name] === undefined || used.includes(name) || (name === 'nodes' && trigger)) continue
    const remedy = used.length > 0 ? `use "${used.join('" and "')}"` : 'remove that field'
    yield `does not accept "${name}"; ${remedy}`
  }
  // The end of a deploy cancels its remaining replacements.
  if (forMs !== undefined && !lasts && kind !== 'deploy') {
    const name = ['down', 'back'].find((one) => one in takes)
    yield `does not accept "forMs"; ${name ? `use with: { ${name}: ${forMs} }` : 'remove that field'}`
  }
  if (untilSettled) yield 'accepts "untilSettled" only in a scenario; use "forMs"'
  for (const [name, value] of Object.entries(fault.with ?? {})) {
    if (value === undefined) continue
    const names = Object.keys(takes).join(', ')
    if (!Object.hasOwn(takes, name))
      yield `does not accept "with.${name}"; ${names ? `use one of ${names}` : 'remove "with"'}`
    else if (!isValid(takes[name], value)) {
      const { unit } = takes[name]
      const number = unit === 'rate' ? 'a number from 0 to 1' : 'a number'
      const expected = typeof unit === 'string' ? number : `one of ${unit.join(', ')}`
      yield `cannot apply "with.${name}"; expected ${expected}, got ${inspect(value)}`
    }
  }
}

function isValid({ unit }: Argument, value: number | string): boolean {
  if (unit === 'rate') return Number(value) >= 0 && Number(value) <= 1
  return typeof unit === 'string' ? !Number.isNaN(Number(value)) : unit.includes(String(value))
}
