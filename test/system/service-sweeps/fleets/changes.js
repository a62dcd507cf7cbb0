// The planned changes of a fleet. `starts` is the number of new pods and `cost` the relative CPU time, both for each pod.
import { range, wait } from '../helpers.js'
import { VOTER_RESTART } from './conditions.js'

/** The default `maxSurge` and `maxUnavailable` of a Kubernetes Deployment. */
const ROLLOUT_SHARE = 0.25
const CONTROLLER_INTERVAL_MS = 100
/** The number of pods that restart in place, or that withdraw together. */
const FEW = 4

const startPods = (run, count) => Promise.all(range(count).map(() => run.startPod()))
const stopPods = (pods) => Promise.all(pods.map((pod) => pod.leave()))

/** Replaces the pods as a Deployment does. Terminating pods do not count, and lost pods are replaced. */
async function rollout(run) {
  let old = run.replaceable
  const wanted = old.length
  const maxPods = wanted + Math.ceil(wanted * ROLLOUT_SHARE)
  const minReady = wanted - Math.floor(wanted * ROLLOUT_SHARE)
  const [jobs, started] = [[], []]
  let starting = 0
  const start = async () => {
    starting++
    started.push(await run.startPod())
    starting--
  }
  run.release++
  for (; run.result.failures.size === 0; await wait(CONTROLLER_INTERVAL_MS)) {
    const ready = started.filter(({ isRunning }) => isRunning).length
    old = old.filter(({ isRunning }) => isRunning)
    if (old.length === 0 && ready === wanted) break
    while (old.length > 0 && old.length + ready > minReady) jobs.push(old.pop().leave())
    const missing = Math.min(wanted, maxPods - old.length) - ready - starting
    jobs.push(...range(Math.max(0, missing)).map(start))
  }
  await Promise.all(jobs)
}

async function blueGreen(run) {
  const old = run.replaceable
  run.release++
  await startPods(run, old.length)
  await stopPods(old)
}

/** Evicts the pods of a zone, or of a third of the machines, and replaces them on the other machines. */
async function drainZone(run) {
  const { zone } = run.dice.pick(run.machines)
  const drained = run.machines.filter((one, index) => (zone ? one.zone === zone : index % 3 === 0))
  const evicted = run.replaceable.filter(({ machine }) => drained.includes(machine))
  for (const machine of drained) machine.isOpen = false
  await Promise.all([stopPods(evicted), startPods(run, evicted.length)])
  for (const machine of drained) machine.isOpen = true
}

/** Restarts pods one at a time. Each returns immediately under its id and address, as in a StatefulSet. */
async function restartInPlace(run, pods) {
  for (const pod of pods) {
    await pod.leave()
    await run.restartPod(pod)
    if (pod.isVoter) await wait(VOTER_RESTART.waitMs)
  }
}

/** Withdraws pods whose workers then stop slowly, and returns them once they own nothing. */
async function withdraw(run) {
  const pods = run.replaceable.slice(0, FEW)
  const rings = pods.flatMap((pod) => pod.withdrawableRings)
  for (const pod of pods) pod.setWithdrawn(true)
  const owned = () => rings.flatMap((ring) => ring.owned)
  await run.eventually('withdrawal hangs', () => owned().length === 0)
  await wait(run.plan.pauseMs)
  for (const pod of pods) pod.setWithdrawn(false)
}

/** Gives every pod the next generation of the rings, none of which has a `finalize` hook. */
async function raiseGeneration(run) {
  run.generation++
  await restartInPlace(run, run.stable)
  await rollout(run)
}

export const CHANGES = {
  rollout: { starts: 1.5, cost: 2, apply: rollout },
  'blue-green switch': { starts: 1, cost: 2.5, apply: blueGreen },
  halving: {
    starts: 0,
    cost: 0.5,
    growth: 0.5,
    apply: (run) => stopPods(run.replaceable.slice(0, run.serving.length >> 1)),
  },
  doubling: { starts: 1, cost: 1.5, growth: 2, apply: (run) => startPods(run, run.serving.length) },
  'zone drain': { starts: 1, cost: 1, apply: drainZone },
  'restarts in place': {
    starts: 0,
    cost: 0.7,
    apply: (run) => restartInPlace(run, [...run.stable, ...run.replaceable.slice(0, FEW)]),
  },
  withdrawal: { starts: 0, cost: 0.7, apply: withdraw },
  'new generation': { starts: 1.5, cost: 2.5, apply: raiseGeneration },
}
