import { rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Cluster } from 'gyre'
import { memoryStore } from 'gyre/entities'
import { simulate, type SimulatedNode, type Simulation } from 'gyre/sim'
import ts from 'typescript'
import { makeMemoryFolder } from '../support/memory-folder.js'
import { rounds } from '../support/rounds.js'
import type { Block } from './blocks.js'

// Runs the documentation's code blocks in virtual time. Most blocks are part of a service, so all
// members run the block concurrently. As in production, every member then has the block's handlers.

/**
 * The ids of the simulated members. Code blocks use these ids as message recipients and as voters.
 */
const IDS = ['api-1', 'api-2', 'api-3', 'api-4']
/**
 * How long the simulation continues after a block's last line, in virtual milliseconds. This gives
 * the block's listeners and workers time to run.
 */
const AFTERWARDS_MS = rounds(10_000, 2_000)

const nothing = (): void => {}
const bytes = Buffer.from('tea')
const untilAborted = (signal: AbortSignal): Promise<unknown> => {
  return new Promise((resolve) => signal.addEventListener('abort', resolve))
}

/**
 * Stubs for the functions and data that code blocks expect the reader to supply, keyed by name. If
 * a new block uses another such name, add a stub here.
 */
const READERS: Readonly<Record<string, unknown>> = {
  listFeeds: async () => ['news', 'sport'],
  follow: async () => {},
  bill: nothing,
  book: () => ({ paid: true }),
  bytes,
  carts: new Map(),
  free: nothing,
  importPage: nothing,
  insertJob: nothing,
  IoAdapter: Object,
  lead: untilAborted,
  loadProfile: (id: string) => ({ id }),
  model: nothing,
  oldLock: (_name: string, work: () => unknown) => work(),
  openCopy: (_key: string, state: object) => ({ state, save: nothing }),
  openSlotClient: () => ({ close: nothing }),
  processNextJob: (_slot: number, signal: AbortSignal) => untilAborted(signal),
  refreshRates: nothing,
  save: nothing,
  sendMail: nothing,
  show: nothing,
  store: memoryStore(),
  work: nothing,
  writeReport: nothing,
}

/** The variable names that code blocks may use for a ring without opening that ring themselves. */
const RINGS = ['ring', 'jobs', 'queues', 'users']

type Program = (names: Readonly<Record<string, unknown>>) => Promise<unknown>

/** Compiles a code block into an async function that receives the block's undeclared variables. */
function programOf({ code, isTyped }: Block, names: readonly string[]): Program {
  const [target, module] = [ts.ScriptTarget.ES2022, ts.ModuleKind.ESNext]
  const compilerOptions = { target, module, verbatimModuleSyntax: true }
  const plain = isTyped ? ts.transpileModule(code, { compilerOptions }).outputText : code
  const body = plain
    .replaceAll(/^import \{([^}]+)\} from ('[^']+');?$/gm, (_, parts, from) => {
      return `const {${parts.replaceAll(' as ', ': ')}} = await load(${from})`
    })
    .replaceAll(/^import (\w+) from ('[^']+');?$/gm, 'const $1 = (await load($2)).default')
    .replace(/^export default /m, 'return ')
    .replaceAll(/^export (?=class )/gm, '')
  const AsyncFunction = (async () => {}).constructor as new (...args: string[]) => Program
  return new AsyncFunction(`{ ${['load', ...names].join(', ')} }`, `{ ${body}\n}`)
}

const load = (name: string): Promise<unknown> => import(name)

const declares = ({ code }: Block, name: string): boolean => {
  return new RegExp(`\\bconst ${name}\\b`).test(code)
}

/**
 * Runs a code block exactly as it appears in the documentation. Rejects if the block throws or if a
 * member emits a `fault` event.
 */
export async function runBlock(block: Block): Promise<void> {
  if (block.code.includes("from 'gyre/sim'")) return runSimulation(block)
  const dir = makeMemoryFolder('gyre-block-')
  try {
    await simulate({ nodes: IDS.length, seed: 1 }, async (world) => {
      const faults: Error[] = []
      // A block that joins the cluster itself chooses its own member id, so only one process runs
      // it.
      const count = declares(block, 'cluster') ? 1 : IDS.length
      let joined = 0
      let begin!: () => void
      const all = new Promise<void>((resolve) => void (begin = resolve))
      const run = async (node: SimulatedNode): Promise<void> => {
        const cluster = await memberFor(block, node, dir)
        cluster?.on('fault', (error) => void faults.push(error))
        const names = { ...READERS, ...(cluster && (await ringsFor(block, cluster))), cluster }
        // Start the block on all members together, so that one member's request finds a handler on
        // the others.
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

/**
 * Starts the member that a code block refers to as `cluster`. Returns undefined if the block joins
 * the cluster itself.
 */
function memberFor(block: Block, node: SimulatedNode, dir: string): Promise<Cluster> | undefined {
  if (declares(block, 'cluster')) return undefined
  const id = IDS[node.index]
  // Only a change of the voters requires snapshots.
  const snapshot = block.code.includes('changeVoters') ? join(dir, id) : undefined
  return node.join({ id, minMembers: IDS.length, snapshot })
}

/**
 * Opens the rings that a code block uses without declaring them, and resolves once their slots have
 * owners.
 */
async function ringsFor(block: Block, cluster: Cluster): Promise<Record<string, unknown>> {
  const wanted = RINGS.filter((name) => {
    return new RegExp(`(?<![\\w.'])${name}\\.`).test(block.code) && !declares(block, name)
  })
  const rings = wanted.map((name) => cluster.ring(name))
  await Promise.all(rings.map((ring) => ring.settled()))
  return Object.fromEntries(wanted.map((name, at) => [name, rings[at]]))
}

/** Runs a code block that starts its own simulation or exports a simulation for `gyre sim`. */
async function runSimulation(block: Block): Promise<void> {
  const made = await programOf(block, Object.keys(READERS))({ load, ...READERS })
  if (made === undefined) return
  const { options, main } = made as Simulation
  await simulate(options, main)
}
