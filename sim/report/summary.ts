import type { Outcome } from '../runs/outcome.js'
import {
  faultsSaid,
  nodesSaid,
  playedOf,
  secondsSaid,
  sentence,
  sidesOf,
  type Played,
} from './fault-descriptions.js'
import type { Course, Wrong } from './message-recorder.js'

/** Faults in which a process stands still, and goes on afterwards. */
const PAUSES: ReadonlySet<string> = new Set(['stall', 'suspend', 'freeze'])
/** News of a death may still arrive this long after the end of the fault that caused it. */
const LATE_MS = 1_000

/**
 * Tells in a few sentences what happened in a run: which faults there were, whom members called dead, when
 * that was over, and whether each slot had one owner.
 */
export function summaryOf(outcome: Outcome, course: Course): string[] {
  const { plan, virtualMs } = outcome
  const played = playedOf(course.bands, outcome)
  const faults = faultsSaid(played, plan, virtualMs)
  // A user's simulation may have ended processes and links by itself.
  const calm = plan.module === undefined ? [`Nothing fails for ${secondsSaid(virtualMs)}.`] : []
  return [
    ...(faults.length > 0 ? faults : calm),
    ...deathsSaid(outcome),
    ...wrongsSaid(outcome, course, played),
    ...slotsSaid(outcome, course),
  ]
}

/** How soon others noticed that processes had ended. */
function deathsSaid({ measures: { deaths } }: Outcome): string[] {
  if (deaths.length === 0) return []
  const [{ node }] = deaths
  const whose = deaths.length === 1 ? `the death of node ${node}` : `the ${deaths.length} deaths`
  const seen = deaths.filter(({ seenMs }) => seenMs.length > 0)
  if (seen.length === 0) return [`Nobody notices ${whose}.`]
  const some = seen.length === deaths.length ? whose : `${seen.length} of ${whose}`
  return [`Others know of ${some} after ${range(seen.flatMap(({ seenMs }) => seenMs))}.`]
}

/** Whether running members were called dead, by whom, and until when. */
function wrongsSaid(
  { measures, plan }: Outcome,
  course: Course,
  played: readonly Played[],
): string[] {
  const { wrongs, wronged, lives, rightedMs } = course
  if (wrongs.length === 0) {
    const isQuiet = measures.falseSuspects === 0
    return [
      isQuiet
        ? 'No running member is suspected.'
        : 'Some running members are suspected, and none is called dead.',
    ]
  }
  const cuts = causesOf(wrongs, played, (one, wrong) => isApart(one, wrong, plan.nodes))
  const causes = cuts ?? causesOf(wrongs, played, isPaused)
  const after = causes && range(wrongs.map(({ atMs }, i) => atMs - causes[i].band.fromMs))
  const [are, run, its] = wronglyDead(wrongs, plan.nodes)
  const first =
    cuts !== undefined
      ? `${cutsSaid(wrongs, cuts, played, plan.nodes)} after ${after}.`
      : causes !== undefined
        ? sentence(`${are} called dead ${after} after ${its} pause begins`)
        : sentence(`${are} called dead though ${run}, first at ${secondsSaid(wrongs[0].atMs)}`)
  if (wronged.size > 0) {
    const left = [...wronged.keys()].map((pair) => ({ subject: pair % plan.nodes }))
    return [first, `At the end ${wronglyDead(left, plan.nodes)[0]} still called dead.`]
  }
  if (causes === undefined) {
    return [first, `From ${secondsSaid(rightedMs)} on no running member is called dead.`]
  }
  const then = lives.length === 0 ? 'all see each other again' : 'nobody does so any more'
  return [first, `${backSaid(wrongs, causes)} ${then}.`]
}

/** `node 5 is`, `it runs`, `its`: members that were called dead. */
function wronglyDead(
  wrongs: readonly Pick<Wrong, 'subject'>[],
  total: number,
): readonly [are: string, run: string, its: string] {
  const nodes = [...new Set(wrongs.map(({ subject }) => subject))]
  const isOne = nodes.length === 1
  const are = `${nodesSaid(nodes, total)} ${isOne ? 'is' : 'are'}`
  return isOne ? [are, 'it runs', 'its'] : [are, 'they run', 'their']
}

/** How long after the faults that caused them the last of the wrong verdicts was taken back. */
function backSaid(wrongs: readonly Wrong[], causes: readonly Played[]): string {
  const late = wrongs.map(({ untilMs }, i) => Math.max(0, untilMs - causes[i].band.untilMs))
  const isPause = PAUSES.has(causes[0].fault.kind)
  const goesOn =
    new Set(wrongs.map(({ subject }) => subject)).size > 1 ? 'they go on' : 'it goes on'
  const one = isPause ? goesOn : 'the links are back'
  const what = new Set(causes).size === 1 ? one : `such a ${isPause ? 'pause' : 'cut'} is over`
  const ms = largest(late)
  return ms < 50 ? `As soon as ${what}` : `${secondsSaid(ms)} after ${what}`
}

/** Who called whom dead when the network was cut into sides. */
function cutsSaid(
  wrongs: readonly Wrong[],
  causes: readonly Played[],
  played: readonly Played[],
  total: number,
): string {
  const cuts = played.filter(({ fault }) => sidesOf(fault, total).length > 1)
  const hit = [...new Set(causes)]
  if (hit.length < cuts.length) {
    return `In ${hit.length} of ${cuts.length} cuts members call others beyond it dead`
  }
  const isMutual = hit.every((cut) => {
    const pairs = wrongs.filter((_, i) => causes[i] === cut)
    const groups = sidesOf(cut.fault, total)
    const all = groups.flat().length ** 2 - groups.reduce((sum, { length }) => sum + length ** 2, 0)
    return new Set(pairs.map(({ observer, subject }) => `${observer} ${subject}`)).size === all
  })
  if (!isMutual) return 'Members call some of those on the other side dead'
  return hit.every(({ fault }) => sidesOf(fault, total).length === 2)
    ? 'Each side calls the other dead'
    : 'The sides call each other dead'
}

/** The fault behind each wrong verdict, the latest that fits; undefined if one has none. */
function causesOf(
  wrongs: readonly Wrong[],
  played: readonly Played[],
  fits: (fault: Played, wrong: Wrong) => boolean,
): readonly Played[] | undefined {
  const causes = wrongs.map((wrong) => {
    return played.findLast((one) => {
      const { fromMs, untilMs } = one.band
      return fromMs <= wrong.atMs && wrong.atMs <= untilMs + LATE_MS && fits(one, wrong)
    })
  })
  return causes.every((cause) => cause !== undefined) ? causes : undefined
}

function isApart({ fault }: Played, { observer, subject }: Wrong, total: number): boolean {
  const sides = sidesOf(fault, total)
  const [one, other] = [observer, subject].map((node) => {
    return sides.findIndex((side) => side.includes(node))
  })
  return one >= 0 && other >= 0 && one !== other
}

function isPaused({ fault: { kind, nodes = [] } }: Played, { subject }: Wrong): boolean {
  return PAUSES.has(kind) && nodes.includes(subject)
}

/** How long slots had no owner, or two. */
function slotsSaid({ plan, figures, violations }: Outcome, { bands }: Course): string[] {
  const { unownedMaxMs: none, dualMaxMs, inFlightMaxMs: moved } = figures
  if (none === undefined) return []
  // In the other modes an owner that stands still has lost its right, unless all its clocks stand still, too.
  const isSure = plan.ring?.mode !== 'available' && bands.every(({ name }) => name !== 'freeze')
  const two = isSure && violations.every(({ check }) => check !== 'R8') ? 0 : dualMaxMs
  if (none + two === 0) {
    const moves = moved > 0 ? `, but for hand-offs of up to ${secondsSaid(moved)}` : ''
    return [`Each slot always has one owner${moves}.`]
  }
  const without = none > 0 ? `have no owner for up to ${secondsSaid(none)}` : 'always have an owner'
  return [`Slots ${without}, and ${two > 0 ? `two for up to ${secondsSaid(two)}` : 'never two'}.`]
}

/** `3 to 8 s` */
function range(all: readonly number[]): string {
  const [from, to] = [-largest(all.map((ms) => -ms)), largest(all)].map(secondsSaid)
  return from === to ? to : `${from.replace(' s', '')} to ${to}`
}

/** As `Math.max`, for any number of values. */
function largest(all: readonly number[]): number {
  return all.reduce((most, one) => Math.max(most, one), -Infinity)
}
