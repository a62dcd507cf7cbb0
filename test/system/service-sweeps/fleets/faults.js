// The faults of a fleet. Each function starts its fault, and resolves when the fault and its detection are over.
import { range, wait } from '../helpers.js'
import { MINORITY } from './conditions.js'

/** Longer than every member needs to detect a lost host. */
const DETECTION_MS = 6_000
/** A fault fails only the requests that meet it, so many are sent just after it. */
const BURST = { requests: 150, gapMs: 10 }

/** Marks the pods of a random machine or zone as failed, and returns them. */
function failDomain(run, kind) {
  const domainsOf = (key) => run.dice.shuffle(run.running).map((pod) => [key, pod.machine[key]])
  const podsIn = ([key, value]) => run.running.filter(({ machine }) => machine[key] === value)
  const domains = [...(kind === 'zone' ? domainsOf('zone') : []), ...domainsOf('name')]
  const [key, value] = domains.find((domain) => MINORITY.allows(podsIn(domain), run.running))
  const pods = podsIn([key, value])
  run.log('STEP', 'fails', value, `[${pods}]`)
  run.count(`failed ${key === 'zone' ? 'zone' : 'machine'}`)
  for (const machine of run.machines) machine.isOpen &&= machine[key] !== value
  for (const pod of pods) Object.assign(pod, { hasFailed: true, isServing: false })
  for (const part of run.parts) part.owners.exposeSlots()
  for (const at of range(BURST.requests))
    void wait(at * BURST.gapMs).then(() => run.request('request', run.dice.pick(run.parts).send))
  return pods
}

const lose = (kind) => (run) => {
  for (const pod of failDomain(run, kind)) pod.exit('crash')
  return wait(DETECTION_MS)
}

async function partition(run) {
  const cut = failDomain(run, 'zone').map(({ index }) => index)
  const others = range(run.plan.nodes).filter((index) => !cut.includes(index))
  const heal = run.world.partition([cut, others])
  await wait(run.plan.faultMs)
  run.log('STEP', 'heal')
  heal()
  await wait(DETECTION_MS)
}

export const FAULTS = {
  'lost machine': { cost: 0.3, apply: lose('machine') },
  'lost zone': { cost: 0.6, apply: lose('zone') },
  partition: { cost: 2.5, apply: partition },
}
