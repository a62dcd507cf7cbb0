// The trials with real processes. Each trial takes a fleet of either system.
import { now } from '../entities/history.js'
import { median, percentile, sleep } from '../report.js'
import { WORKERS, newJobs } from './fleet.js'
import { arrivalTimes } from './skewed-load.js'

/** Every system records that a job has finished only after its handler has returned. */
const RECORDING_MS = 100

/** Submits `count` empty jobs from each process. Unless they are a trickle, they wait until all are submitted. */
export async function runEmptyJobs(fleet, { round, count, isTrickle, serverCpuSeconds = () => 0 }) {
  const cpuSeconds = async () => (await fleet.total('cpuSeconds')) + (await serverCpuSeconds())
  const jobs = WORKERS * count
  const goal = (await fleet.total('completed')) + jobs
  const [cpuBefore, startMs] = [await cpuSeconds(), now()]
  if (!isTrickle) await fleet.callAll('hold')
  await fleet.callAll('submitEmpty', { round, count })
  await fleet.callAll('release')
  while ((await fleet.total('completed')) < goal) {
    if (now() - startMs > 60_000) throw new Error('the empty jobs did not complete in a minute')
    await sleep(20)
  }
  await sleep(RECORDING_MS)
  const repeated = (await fleet.total('completed')) - goal
  if (repeated > 0) throw new Error(`${repeated} of ${jobs} empty jobs have run twice`)
  return { perCpuSecond: jobs / ((await cpuSeconds()) - cpuBefore) }
}

/** Measures the time from the submission of a job to its start, at 80 % of the fleet's capacity. */
export async function measureWait(fleet, { concurrency, ms, count }) {
  const arrivals = arrivalTimes(count, ms / (0.8 * WORKERS * concurrency), 1)
  const jobs = arrivals.flatMap((delayMs) => newJobs(1, { ms, delayMs }))
  await fleet.submit(jobs)
  await fleet.waitForEnds(jobs)
  const waits = fleet.runsOf(jobs).map(({ atMs, submittedAtMs }) => atMs - submittedAtMs)
  return { meanMs: waits.reduce((a, b) => a + b) / waits.length, p99Ms: percentile(waits, 0.99) }
}

/** Kills a process while held jobs are running, and lets the jobs finish once they all run again. */
export async function killRunner(fleet, jobs, victim) {
  const lost = fleet.runsOf(jobs).filter(({ pid }) => pid === victim.child.pid)
  const killedAtMs = now()
  await fleet.kill(victim)
  await fleet.waitForRuns(lost, 2 * lost.length)
  await fleet.callAll('release')
  await fleet.waitForEnds(jobs)
  const reruns = fleet.runsOf(lost).filter((run) => !lost.includes(run))
  const againAtMs = median(reruns.map(({ atMs }) => atMs))
  const detection = fleet.events.detection.find(({ atMs }) => atMs >= killedAtMs)
  return {
    lost: lost.length,
    othersRepeated: fleet.runsOf(jobs).length - jobs.length - lost.length,
    afterKillMs: againAtMs - killedAtMs,
    afterDetectionMs: detection && againAtMs - detection.atMs,
  }
}

/** Replaces every process in turn. A third of the jobs starts just before each shutdown. */
export async function restartAll(fleet, { count, ms }) {
  const jobs = newJobs(count, { ms })
  for (let turn = 0; turn < WORKERS; turn++) {
    const batch = jobs.filter((_, at) => at % WORKERS === turn)
    await fleet.submit(batch)
    await fleet.waitForRuns(batch)
    await fleet.replace(fleet.workers[0])
  }
  await fleet.waitForEnds(jobs)
  return { jobs: count, repeated: fleet.runsOf(jobs).length - count }
}
