// The sweep of fleets. Between 16 and 130 pods go through the changes that an orchestrator makes, and some plans also
// lose a machine or a zone. No request may fail, and only the slots of failed pods may lose their state.
// After a partition, `SurvivingCopies` also checks those slots.
import { wait } from '../helpers.js'
import { CHANGES } from './changes.js'
import { WAIT_FOR_SEED } from './conditions.js'
import { FAULTS } from './faults.js'

export { FleetRun as Run } from './fleet-run.js'
export { draw, simplify } from './plans.js'

export const KINDS = [
  ...Object.keys(CHANGES).map((change) => `change "${change}"`),
  ...Object.keys(FAULTS).map((fault) => `fault "${fault}"`),
  'single seed',
  'late seed',
]

/** Every pod has the default timeouts. */
export const limitsOf = () => ({})
export const isAllowed = () => true
export const describe = ({ members, steps, fault }) =>
  [`${members} members`, ...steps, fault].filter(Boolean).join(', ')

const PACKET_LOSS = 0.01
/** The mean time between two requests of the whole fleet. */
const REQUEST_GAP_MS = 40

async function applySteps(run) {
  for (const step of run.plan.steps) {
    run.log('STEP', step)
    run.count(`change "${step}"`)
    if (run.plan.members >= 64) run.count(`change "${step}" of 64 or more`)
    await CHANGES[step].apply(run)
    await wait(run.plan.pauseMs)
  }
}

async function applyFault(run) {
  const { fault, faultAfterMs, steps } = run.plan
  if (fault === undefined) return
  await wait(steps.length > 0 ? faultAfterMs : 500)
  run.count(`fault "${fault}"`)
  await FAULTS[fault].apply(run)
}

export async function direct(run) {
  const { plan, parts } = run
  run.onFault = (pod, fault) => {
    if (plan.fault !== undefined || WAIT_FOR_SEED.matches(fault, plan))
      run.expectFailure(pod, fault)
    else run.fail(`fault ${fault.code}`, `${pod}: ${fault.message}`)
  }
  run.onWarning = (pod, event, message) => {
    // No plan has a crash loop.
    if (event === 'crash-loop') run.fail('false warning', `${pod}: ${message}`)
  }
  await run.startFleet()
  if (run.result.failures.size > 0) return
  if (plan.members >= 64) run.count('plan with 64 or more')
  await Promise.all(parts.map((part) => part.fill()))
  run.startLoad()
  void run.sendSteadily('request', REQUEST_GAP_MS, (pod, id) => run.dice.pick(parts).send(pod, id))
  if (run.uses.loss) run.world.lose(PACKET_LOSS)
  await Promise.all([applySteps(run), applyFault(run)])
  await run.settle()
  await run.finish(0)
}
