// Measures what the ring option `balance` gains if some keys are far more popular than others, and what
// it costs if they are not.
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { joinCluster } from 'gyre'
import { Entity, entities, memoryStore } from 'gyre/entities'
import { cpuSeconds, formatNumber, median, percentile, sleep, table } from './report.js'

const WORK_MS = 10
/** The offered load, as a fraction of the total capacity. */
const UTILISATION = 0.8
const CONCURRENCY = 64

const nextMessage = async (child) => (await once(child, 'message'))[0]

async function measureSkew({ members, warmUpSeconds, seconds }, balance) {
  const [children, ready, seeds] = [[], [], []]
  try {
    while (children.length < members) {
      const settings = { id: `m${children.length}`, seeds, members, balance, workMs: WORK_MS }
      const child = fork(
        new URL('children/balance-member.js', import.meta.url),
        [JSON.stringify(settings)],
        { execArgv: [] },
      )
      children.push(child)
      seeds.push((await nextMessage(child)).endpoint)
      ready.push(nextMessage(child))
    }
    await Promise.all(ready)
    const rate = (UTILISATION * 1_000) / WORK_MS
    for (const child of children) child.send({ rate, warmUpSeconds, seconds })
    const results = await Promise.all(children.map(nextMessage))
    const all = results.flatMap(({ times }) => times)
    const times = all.filter((time) => time !== null)
    const offered = children.map((_, at) => {
      return results.reduce((sum, { owners }) => sum + (owners[`m${at}`] ?? 0), 0)
    })
    return {
      goodput: times.length / seconds,
      failed: 1 - times.length / all.length,
      p99Ms: percentile(times, 0.99),
      busiest: (Math.max(...offered) * members) / all.length,
    }
  } finally {
    for (const child of children) child.kill('SIGKILL')
  }
}

class Counter extends Entity {
  state = 0
  add() {
    return ++this.state
  }
}

/** The kinds of call whose cost is measured. Each function opens a ring, and returns it with a caller. */
const CALLERS = {
  requests(cluster, name, ring) {
    const opened = cluster.ring(name, ring)
    opened.handle('echo', ({ body }) => body)
    return { ring: opened, call: (key) => opened.forward('echo', key, Buffer.of(1)) }
  },
  'entity calls'(cluster, name, ring) {
    const counters = entities(cluster, name, Counter, { store: memoryStore(), ring })
    return { ring: counters.ring, call: (key) => counters.get(key).add() }
  },
}

async function callsPerCpuSecond(call, count) {
  const before = cpuSeconds()
  let next = 0
  const work = async () => {
    while (next < count) await call(`key-${next++ % 4_096}`)
  }
  await Promise.all(Array.from({ length: CONCURRENCY }, work))
  return count / (cpuSeconds() - before)
}

/** Alternates between a ring with the option and a ring without it, on the same two members. */
async function measureCost({ rounds, callsPerRound }, open) {
  const first = await joinCluster({ bind: '127.0.0.1:0' })
  const second = await joinCluster({ bind: '127.0.0.1:0', seeds: [first.self.endpoint] })
  const variants = [false, true].map((balance) => {
    return [first, second].map((cluster) => open(cluster, `bench-${balance}`, { balance }))
  })
  await sleep(1_000)
  await Promise.all(variants.flat().map(({ ring }) => ring.settled()))
  const [off, on] = [[], []]
  for (let round = -Math.ceil(rounds / 5); round < rounds; round++) {
    for (const at of round % 2 === 0 ? [0, 1] : [1, 0]) {
      const rate = await callsPerCpuSecond(variants[at][0].call, callsPerRound)
      if (round >= 0) [off, on][at].push(rate)
    }
  }
  await Promise.all([first.close(), second.close()])
  return { off: median(off), on: median(on), ratio: median(on.map((rate, at) => rate / off[at])) }
}

export async function benchBalance(given = {}) {
  const settings = {
    members: 8,
    warmUpSeconds: 50,
    seconds: 20,
    rounds: 40,
    callsPerRound: 5_000,
    ...given,
  }
  const [off, on] = [await measureSkew(settings, false), await measureSkew(settings, true)]
  const costs = {}
  for (const [kind, open] of Object.entries(CALLERS))
    costs[kind] = await measureCost(settings, open)
  return { members: settings.members, off, on, costs }
}

export function describeBalance({ members, off, on, costs }) {
  const row = (label, format) => [label, format(off), format(on)]
  const head = ['Measurement', 'Without `balance`', 'With `balance`']
  const offered = formatNumber((members * UTILISATION * 1_000) / WORK_MS)
  return [
    ...table(`${members} processes receive ${offered} requests per second`, [
      head,
      row('Successful requests per second', ({ goodput }) => formatNumber(goodput)),
      row('Failed requests (%)', ({ failed }) => (100 * failed).toFixed(1)),
      row('Latency of successful requests, p99 (ms)', ({ p99Ms }) => formatNumber(p99Ms)),
      row('Busiest member ÷ mean', ({ busiest }) => busiest.toFixed(2)),
    ]),
    ...table('Calls per CPU second with equal keys', [
      [...head, 'Median ratio'],
      ...Object.entries(costs).map(([kind, cost]) => {
        return [
          kind[0].toUpperCase() + kind.slice(1),
          formatNumber(cost.off),
          formatNumber(cost.on),
          cost.ratio.toFixed(3),
        ]
      }),
    ]),
  ]
}
