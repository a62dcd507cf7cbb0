import assert from 'node:assert/strict'
import { transformSync } from 'esbuild'
import type { Cluster } from 'gyre'
import { Entity, type EntityStore, EntityTask, entities } from 'gyre/entities'
import { simulate } from 'gyre/sim'
import { BLOCKS } from './blocks.js'

// Turns the code blocks of docs/guides/deploy-changes.md into releases of a service.

export interface Release {
  openVisits(cluster: Cluster, store: EntityStore): any
}

/** Returns the one code block of the guide that contains `text`. */
export function blockWith(text: string): string {
  const found = BLOCKS.filter(({ where, code }) => {
    return where.startsWith('docs/guides/deploy-changes.md:') && code.includes(text)
  })
  assert.equal(found.length, 1, `the code blocks that contain "${text}"`)
  return found[0].code
}

/** Runs code with its imports replaced by `names`. */
export function evaluate(code: string, names: Record<string, unknown>, isAsync = false): any {
  const { code: plain } = transformSync(code.replaceAll(/^import .*$/gm, ''), { loader: 'ts' })
  const Constructor = (isAsync ? async () => {} : () => {}).constructor as FunctionConstructor
  return new Constructor(...Object.keys(names), plain)(...Object.values(names))
}

/** `code` registers one type. `names` contains what the reader supplies. */
export function releaseOf(code: string, names: Record<string, unknown> = {}): Release {
  let given!: [Cluster, string, never, object?]
  const record = (...args: typeof given): unknown => (given = args)
  evaluate(code, {
    Entity,
    EntityTask,
    cluster: undefined,
    store: undefined,
    entities: record,
    ...names,
  })
  const [, name, Class, options] = given
  return { openVisits: (cluster, store) => entities(cluster, name, Class, { ...options, store }) }
}

/** Runs the guide's test of a deploy. */
export function testDeploy(deployed: Release, next: Release): Promise<void> {
  let run!: () => Promise<void>
  const test = (_title: string, body: typeof run): unknown => (run = body)
  evaluate(blockWith('rollTo'), { assert, test, simulate, deployed, next })
  return run()
}
