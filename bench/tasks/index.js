// Measures tasks that may run on any member: their balance in the simulator, and their waits and
// recovery beside BullMQ. `--set parts=balance` or `--set parts=bullmq` runs one part.
import { CURRENT_BUILD, loadBuild } from '../entities/build.js'
import { describeBesideBullMq, measureBesideBullMq } from './beside-bullmq.js'
import { describeBalance, measureBalance } from './skewed-load.js'

const loadSimulator = () => loadBuild(CURRENT_BUILD, ['./entities', './sim'])

const PARTS = {
  bullmq: [measureBesideBullMq, describeBesideBullMq],
  balance: [async (settings) => measureBalance(await loadSimulator(), settings), describeBalance],
}
export const TASK_PARTS = Object.keys(PARTS)

export async function benchTasks({ parts = TASK_PARTS.join(), ...sizes }) {
  const names = parts.split(',')
  const unknown = names.find((part) => !TASK_PARTS.includes(part))
  if (unknown !== undefined) {
    throw new Error(`expected one of the parts ${TASK_PARTS}, got "${unknown}"`)
  }
  const settings = { kills: 3, seeds: 3, scale: 1, ...sizes }
  const results = {}
  for (const part of names) results[part] = await PARTS[part][0](settings)
  return results
}

export function describeTasks(results) {
  return Object.entries(results).flatMap(([part, result]) => PARTS[part][1](result))
}
