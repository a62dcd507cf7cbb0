// The part of the entities benchmark that compares the latency of tasks with that of a call.
import { fork } from 'node:child_process'
import { on, once } from 'node:events'
import { WebSocket } from 'ws'
import { until } from '../../test/support/until.js'
import { formatNumber, median, sleep, table } from '../report.js'

const MEMBER = new URL('./task-member.js', import.meta.url)
/** The time in which the slots and their backups settle after the last member has joined. */
const SETTLE_MS = 2_000

const LABELS = {
  call: 'An ordinary call that changes the state',
  token: 'From `start` to the first broadcast',
  stop: 'From `stop` to its response, when the signal is aborted',
  ended: 'From `stop` to the output of the callback',
}

/** Alternates between a call, a start and a stop, and returns the median latency of each. */
async function measureOn(port, rounds) {
  const socket = new WebSocket(`ws://127.0.0.1:${port}/`)
  const messages = on(socket, 'message', { close: ['close'] })
  const samples = { call: [], token: [], stop: [], ended: [] }
  const time = async (command, responses) => {
    const start = performance.now()
    socket.send(command)
    for (const expected of responses) {
      const got = String((await messages.next()).value?.[0])
      if (got !== expected) throw new Error(`expected the message "${expected}", got "${got}"`)
      samples[expected].push(performance.now() - start)
    }
  }
  await once(socket, 'open')
  // The first half of the rounds lets the JIT compiler optimise the code.
  for (let round = 0; round < 2 * rounds; round++) {
    await time('call', ['call'])
    await time('start', ['token'])
    await time('stop', ['stop', 'ended'])
  }
  socket.close()
  return Object.fromEntries(
    Object.entries(samples).map(([name, all]) => [name, median(all.slice(rounds))]),
  )
}

export async function measureTasks({ taskRounds }) {
  const members = [1, 2, 3].map(() => fork(MEMBER, [`local:bench-tasks-${process.pid}`]))
  const exits = members.map((member) => once(member, 'exit'))
  const responses = () => Promise.all(members.map(async (one) => (await once(one, 'message'))[0]))
  const states = () => {
    for (const member of members) member.send('state')
    return responses()
  }
  try {
    await responses()
    await until(async () => (await states()).every(({ isReady }) => isReady), 60_000)
    await sleep(SETTLE_MS)
    const { port } = (await states()).find(({ isOwner }) => isOwner)
    return { rounds: taskRounds, medianMs: await measureOn(port, taskRounds) }
  } finally {
    for (const member of members) member.kill('SIGKILL')
    await Promise.all(exits)
  }
}

export function describeTasks({ rounds, medianMs }) {
  const title = `Latency of tasks for a WebSocket client of the owner, over ${formatNumber(rounds)} rounds`
  return table(title, [
    ['Measurement', 'Median (ms)', '÷ ordinary call'],
    ...Object.entries(medianMs).map(([name, ms]) => {
      return [LABELS[name], formatNumber(ms, 2), formatNumber(ms / medianMs.call, 2)]
    }),
  ])
}
