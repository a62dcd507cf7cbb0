import { nodesOf, type Fault, type FaultKind, type ProgramFault } from '../plans/plan.js'
import { SimError } from '../plans/sim-error.js'
import type { Faultable } from '../world/faultable.js'
import type { Channel } from '../world/write-watchers.js'
import { count, withDefaults, ms, rate, type FaultSpec, type ResolvedFault } from './fault-spec.js'

/**
 * The ways in which an application callback can misbehave. `mixed` picks one of the other ways for
 * each call. `hang` delays a call until the fault ends, and a `thenable` runs only when it is awaited.
 * `late` delays the registration, and `twice` repeats it and then calls the first unregister function
 * again. These two ways do not affect event listeners or the callbacks of `ring.run`.
 */
export const MISBEHAVIOURS: readonly string[] = [
  'mixed',
  'slow',
  'throw',
  'reject',
  'thenable',
  'hang',
  'late',
  'twice',
]

/** The groups of callbacks that the `misbehave` fault can select. */
export const CALLBACKS: readonly string[] = [
  'all',
  'acquire',
  'release',
  'invalidate',
  'finalize',
  'listeners',
  'handlers',
  'workers',
  'runs',
]

/**
 * A simulation that runs real clusters and application code. Each method injects a fault and
 * returns a function that ends it.
 */
export interface FaultablePrograms extends Faultable {
  misbehave(index: number, fault: ResolvedFault): () => void
  weight(index: number, fault: ResolvedFault): () => void
  deploy(nodes: readonly number[], gapMs: number, mustFinish: boolean): () => void
}

/** The faults that affect one message. By default, that is the next message to a store. */
export const MESSAGE_KINDS: readonly FaultKind[] = ['late', 'unanswered', 'fragment']
/** The duration of such a fault, and of a pause, if the fault has no `forMs`. */
export const DEFAULT_HOLD_MS = 1_000

const DEPLOY = {
  gap: ms('the time between the start of one process and the stop of the next', 5_000),
}

/** The arguments of the `fragment` fault. */
export const FRAGMENT: FaultSpec['takes'] = {
  way: {
    ...ms('whether the node sends the message or receives it', 0),
    unit: ['out', 'in'],
  },
  end: {
    ...ms(
      'what the receiver gets when the fault ends: the rest of the message, a reset, or a clean close; in the last two cases, the sender gets a reset',
      0,
    ),
    unit: ['rest', 'reset', 'close'],
  },
  share: { ...rate, says: 'the fraction of the write that is in the first piece', usual: 0.5 },
  bytes: count(
    'the length of the first piece, or 0 to use `share`; each piece has at least one byte',
    0,
    Number.MAX_SAFE_INTEGER,
    0,
  ),
}

function onPrograms(
  kind: 'misbehave' | 'weight',
  says: string,
  takes: FaultSpec['takes'],
): FaultSpec {
  return {
    says: `${says} (only in \`simulate\`)`,
    takes,
    about: 'nodes',
    lasts: true,
    begin(world, fault) {
      const programs = world as FaultablePrograms
      const ends = nodesOf(fault).map((node) => programs[kind](node, withDefaults(takes, fault)))
      return () => ends.forEach((end) => end())
    },
  }
}

/** The definitions of the faults that affect the application code of a process. */
export const PROGRAM_FAULTS: Readonly<Record<ProgramFault, FaultSpec>> = {
  misbehave: onPrograms(
    'misbehave',
    'application callbacks misbehave, for example by throwing errors or running slowly',
    {
      how: { ...ms('how the callbacks misbehave', 0), unit: MISBEHAVIOURS },
      callbacks: { ...ms('the callbacks that are affected', 0), unit: CALLBACKS },
      ms: ms('how long a slow callback takes, or how late a callback is registered', 200),
      rate: { ...rate, says: 'the fraction of calls that are affected', usual: 1 },
    },
  ),
  weight: onPrograms(
    'weight',
    'the weight of the member changes temporarily; a weight of 0 moves all its slots to other members',
    {
      weight: count('the weight of the member while the fault is active', 0, 100, 0),
    },
  ),
  deploy: {
    says: 'a rolling update starts; each process in turn receives SIGTERM, and SIGKILL after `graceMs` (30 s), and is replaced 1 s after its exit; the update continues after `durationMs`, unless `forMs` cancels it (only in `simulate`)',
    about: 'nodes',
    lasts: false,
    takes: DEPLOY,
    begin: (world: FaultablePrograms, fault) =>
      world.deploy(
        nodesOf(fault),
        withDefaults(DEPLOY, fault).number('gap'),
        fault.forMs === undefined,
      ),
  },
  late: {
    says: 'one message, and what follows it on its connection, arrives when the fault ends, even if its sender has given up or died (only in `simulate`)',
    about: 'nodes',
    lasts: true,
    takes: {},
    // The trigger has already held the message back, because it would have been sent by now.
    begin: () => () => {},
  },
  unanswered: {
    says: 'one request arrives, but its response is lost, and its connection is reset when the fault ends (only in `simulate`)',
    about: 'nodes',
    lasts: true,
    takes: {},
    begin: (_world, _fault, _salt, channel: Channel) => channel.loseResponses(),
  },
  fragment: {
    says: 'one write on a TCP connection is split, and only its first piece arrives before the fault ends (only in `simulate`)',
    about: 'nodes',
    lasts: true,
    takes: FRAGMENT,
    // The trigger has already split the message.
    begin: () => () => {},
  },
}

/**
 * @throws SimError `USAGE` if this fault needs application code, which a scenario does not
 * run.
 */
export function checkEngineFault({ kind, trigger, with: given }: Fault): void {
  const detail = trigger ? ' with a trigger' : given?.down === undefined ? '' : ' with "down"'
  if (!Object.hasOwn(PROGRAM_FAULTS, kind) && detail === '') return
  const reason =
    'scenarios do not run application code; pass the fault in the "faults" option of simulate() instead'
  throw new SimError('USAGE', `cannot inject the fault "${kind}"${detail} because ${reason}`)
}
