import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Cluster } from 'gyre'
import { simulate, type SimulatedNode, type Simulation } from 'gyre/sim'
import ts from 'typescript'
import { rounds } from '../base/rounds.js'
import type { Block } from './blocks.js'

// Runs blocks of documents in virtual time. Most are parts of a service: three members run each of them at the same
// time, so that handlers are there on all, as in production.

/** The members: blocks send messages to `api-2`, and name them as voters. */
const IDS = ['api-1', 'api-2', 'api-3', 'api-4']
/** How long a block goes on after its last line, in virtual milliseconds: its listeners and loops run meanwhile. */
const AFTERWARDS_MS = rounds(10_000, 2_000)

const nothing = (): void => {}
const bytes = Buffer.from('tea')
const untilAborted = (signal: AbortSignal): Promise<unknown> => {
  return new Promise((resolve) => signal.addEventListener('abort', resolve))
}

/** The reader's own code and data, by the names that blocks have for them. Add those of a new block here. */
const READERS: Readonly<Record<string, unknown>> = {
  book: () => ({ paid: true }),
  bytes,
  everythingIsDone: () => true,
  free: nothing,
  lead: untilAborted,
  loadProfile: (id: string) => ({ id }),
  oldLock: (_name: string, work: () => unknown) => work(),
  processNextJob: (_slot: number, signal: AbortSignal) => untilAborted(signal),
  save: nothing,
  show: nothing,

  work: nothing,
  writeReport: nothing,
}

/** Names that blocks have for a ring which they do not open themselves. */
const RINGS = ['ring', 'jobs', 'users']

type Program = (names: Readonly<Record<string, unknown>>) => Promise<unknown>

/** The block as a function of the names that it takes for granted. */
function programOf({ code, isTyped }: Block, names: readonly string[]): Program {
  const [target, module] = [ts.ScriptTarget.ES2022, ts.ModuleKind.ESNext]
  const compilerOptions = { target, module, verbatimModuleSyntax: true }
  const plain = isTyped ? ts.transpileModule(code, { compilerOptions }).outputText : code
  const body = plain
    .replaceAll(/^import \{([^}]+)\} from ('[^']+');?$/gm, (_, parts, from) => {
      return `const {${parts.replaceAll(' as ', ': ')}} = await load(${from})`
    })
    .replace(/^export default /m, 'return ')
  const AsyncFunction = (async () => {}).constructor as new (...args: string[]) => Program
  return new AsyncFunction(`{ ${['load', ...names].join(', ')} }`, `{ ${body}\n}`)
}

const load = (name: string): Promise<unknown> => import(name)

const declares = ({ code }: Block, name: string): boolean => {
  return new RegExp(`\\bconst ${name}\\b`).test(code)
}

/** Runs a block as the document shows it. Rejects with what it throws, and with the first `fault`. */
export async function runBlock(block: Block): Promise<void> {
  if (block.code.includes("from 'gyre/sim'")) return runSimulation(block)
  const dir = mkdtempSync(join(tmpdir(), 'gyre-block-'))
  try {
    await simulate({ nodes: IDS.length, seed: 1 }, async (world) => {
      const faults: Error[] = []
      // A program that joins by itself has an id of its own: one process runs it.
      const count = declares(block, 'cluster') ? 1 : IDS.length
      let joined = 0
      let begin!: () => void
      const all = new Promise<void>((resolve) => void (begin = resolve))
      const run = async (node: SimulatedNode): Promise<void> => {
        const cluster = await memberFor(block, node, dir)
        cluster?.on('fault', (error) => void faults.push(error))
        const names = { ...READERS, ...(cluster && (await ringsFor(block, cluster))), cluster }
        // A request of one must find the handlers of the others.
        if (++joined === count) begin()
        await all
        await programOf(block, Object.keys(names))({ load, ...names })
      }
      const nodes = IDS.slice(0, count).map((_, index) => world.node(index))
      await Promise.all(nodes.map((node) => node.run(() => run(node))))
      await world.sleep(AFTERWARDS_MS)
      if (faults.length > 0) throw faults[0]
    })
  } finally {
    rmSync(dir, { recursive: true })
  }
}

/** The member that a block takes for granted; undefined: it joins by itself. */
function memberFor(block: Block, node: SimulatedNode, dir: string): Promise<Cluster> | undefined {
  if (declares(block, 'cluster')) return undefined
  const id = IDS[node.index]
  // Writing takes real time, so only those get a snapshot that need one.
  const snapshot = block.code.includes('changeVoters') ? join(dir, id) : undefined
  return node.join({ id, minMembers: IDS.length, snapshot })
}

/** Opens the rings that a block takes for granted; resolves once they have owners. */
async function ringsFor(block: Block, cluster: Cluster): Promise<Record<string, unknown>> {
  const wanted = RINGS.filter((name) => {
    return new RegExp(`(?<![\\w.'])${name}\\.`).test(block.code) && !declares(block, name)
  })
  const rings = wanted.map((name) => cluster.ring(name))
  await Promise.all(rings.map((ring) => ring.settled()))
  return Object.fromEntries(wanted.map((name, at) => [name, rings[at]]))
}

/** A block that makes a simulation of its own, or is a file for `gyre sim`. */
async function runSimulation(block: Block): Promise<void> {
  const made = await programOf(block, Object.keys(READERS))({ load, ...READERS })
  if (made === undefined) return
  const { options, main } = made as Simulation
  await simulate(options, main)
}
