// Runs the programs of a `Build`.
import { parentPort, workerData as folder } from 'node:worker_threads'
import { loadBuild } from '../../bench/entities/build.js'
import { ENTRY_POINTS, runProgram } from './programs/run-program.js'

// Members send stack traces to each other, so the path of a build would otherwise change its runs.
Error.stackTraceLimit = 0

const gyre = await loadBuild(folder, ENTRY_POINTS)
parentPort.on('message', async ({ program, seed }) => {
  // oxlint-disable-next-line unicorn/require-post-message-target-origin
  parentPort.postMessage(await runProgram(gyre, program, seed))
})
