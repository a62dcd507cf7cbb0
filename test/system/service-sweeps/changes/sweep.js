// The sweep of planned changes. Nothing crashes and no packet is lost, so nothing may fail: any failed request, aborted
// callback, overlap, lost state or `fault` event fails the plan.
import { range, wait } from '../helpers.js'
import { CHANGES } from './changes.js'
import { ANNOUNCED_FAULTS, FAILED_COMMIT, ROLLBACK, UNOWNED_SLOT } from './conditions.js'
import { canApply } from './steps.js'

export { ServiceRun as Run } from '../service-run.js'
export { limitsOf } from './conditions.js'
export { draw, isAllowed, simplify } from './plans.js'

export const KINDS = [
  ...[...Object.keys(CHANGES), 'stopAll'].map((change) => `change ${change}`),
  'single seed',
  'late seed',
  'crowd',
  'run given up',
]

export const describe = ({ layer, mode, mix }) => `${layer}, ${mode}${mix ? ', mixed work' : ''}`

/** How long a step waits for its moment, and for a suitable member once the earlier changes have finished. */
const MAX_DELAY_MS = 4_000
const BALANCE_WARM_UP_MS = 25_000

/** Returns the step's member, or the next member on which the step's change is allowed. */
function memberFor({ change, member: first }, run, busy) {
  const { members } = run
  return range(members.length)
    .map((offset) => members[(first + offset) % members.length])
    .find((member) => !busy.has(member) && canApply(change, member, run))
}

async function applySteps(run) {
  const busy = new Set()
  async function apply(change, member) {
    run.log('STEP', change, `${member}`)
    run.count(`change ${change}`)
    busy.add(member)
    await CHANGES[change].apply(member, run)
    busy.delete(member)
  }
  for (const step of run.plan.steps) {
    await wait(step.afterMs)
    if (step.moment) await Promise.race([run.nextEvent(step.moment), wait(MAX_DELAY_MS)])
    const isBlocked = () => memberFor(step, run, busy) === undefined
    if (isBlocked()) await run.eventually('change hangs', () => !isBlocked() || busy.size === 0)
    for (let ms = 0; ms < MAX_DELAY_MS && isBlocked(); ms += 100) await wait(100)
    const member = memberFor(step, run, busy)
    if (member === undefined) run.count('skipped step')
    const applied = member && apply(step.change, member)
    if (!run.uses.overlap || run.uses.settles) await applied
    if (run.uses.settles) await wait(1_000).then(() => run.settle())
  }
  await run.eventually(
    'change hangs',
    () => busy.size === 0,
    () => `on ${[...busy]}`,
  )
}

async function stopAll(run) {
  run.log('STEP', 'stopAll')
  run.count('change stopAll')
  const running = run.members.filter(({ cluster }) => cluster !== undefined)
  await Promise.all(
    running.map((member) => wait(run.dice.next() ** 3 * 1_000).then(() => member.leave())),
  )
  for (const part of run.parts) part.verifySaved?.()
}

export async function direct(run) {
  const { handler: handlerMs = 0 } = run.plan.slowMs
  run.voters = run.ringConfig.voters
  run.mayRollBack = ROLLBACK.appliesTo(run.plan)
  run.mayReorderUnowned = UNOWNED_SLOT.appliesTo(run.plan)
  run.mayFailCommits = FAILED_COMMIT.appliesTo(run.plan)
  run.onFault = (member, fault) => {
    if (ANNOUNCED_FAULTS.some(({ matches }) => matches(fault, run.plan)))
      run.count('announced fault')
    else run.fail(`fault ${fault.code}`, `${member}: ${fault.message}`)
  }
  await run.startMembers()
  await run.settle()
  run.count(`plan with ${run.plan.timeouts ?? 'formulas'}`)
  run.startLoad()
  await wait(run.plan.mix?.warmUpMs ?? (run.uses.balance ? BALANCE_WARM_UP_MS : 1_000 + handlerMs))
  await applySteps(run)
  // The last change must meet the load too.
  await wait(2_000)
  await run.settle()
  await run.finish()
  if (run.uses.stopAll) await stopAll(run)
}
