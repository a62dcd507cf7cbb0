// The parts of the entities benchmark that kill or restart processes under load.
import { until } from '../../test/support/until.js'
import { baselineFolder } from '../baseline.js'
import { median, sleep } from '../report.js'
import { now, slowestCall } from './history.js'
import { withServers } from './servers.js'
import { withService } from './service.js'

const KEYS = 1_000

const randomMember = ({ members }) => members[Math.floor(Math.random() * members.length)]

/** Runs `measure` for all stores at the same time, and returns the results by store. */
function forEachStore(stores, measure) {
  return withServers(stores, async (systems) => {
    // Wait for every store, so that a failure does not stop a server that is still in use.
    const results = await Promise.allSettled(systems.map(measure))
    const failure = results.find(({ status }) => status === 'rejected')
    if (failure !== undefined) throw failure.reason
    return Object.fromEntries(systems.map(({ system }, at) => [system, results[at].value]))
  })
}

/** The ways in which a killed process is replaced. The trials use them in turn. */
const REPLACEMENTS = [
  { waitsForRepair: false, keepsIdentity: true },
  { waitsForRepair: true, keepsIdentity: true },
  { waitsForRepair: false, keepsIdentity: false },
]

/** Kills and replaces a random process under load, `count` times. */
async function killOneAtATime(service, count, callers) {
  await service.startLoad(KEYS, callers)
  await service.prepareReplacement()
  for (let trial = 0; trial < count; trial++) {
    const replacement = REPLACEMENTS[trial % REPLACEMENTS.length]
    await service.callAll('burst', { ms: 150 })
    await sleep(50 + 80 * Math.random())
    const victim = randomMember(service)
    await service.kill(victim)
    if (replacement.waitsForRepair) await service.stabilise()
    await service.replace(victim, replacement)
    await Promise.all([service.stabilise(), trial + 1 < count && service.prepareReplacement()])
  }
}

/** Kills all processes at once while they are busy, and starts a new cluster of the same size. */
async function killAll(service, callers) {
  const [size, reported] = [service.members.length, service.operations.length]
  await service.startLoad(KEYS, callers)
  await service.callAll('burst', { ms: 60_000 })
  await until(() => service.operations.length > reported + 200)
  await Promise.all(service.members.map((member) => service.kill(member)))
  await service.start(size)
  await service.stabilise()
}

/** Kills processes under load. A quarter of the kills happen in a cluster of two members. */
export function measureKills({ stores, kills, callers }) {
  const killRepeatedly = (system, size, count) => {
    return withService(system, size, async (service) => {
      await killOneAtATime(service, count, callers)
      return { members: size, kills: count, ...(await service.check()) }
    })
  }
  return forEachStore(stores, async (system) => {
    const inPairs = Math.ceil(kills / 4)
    const results = kills > inPairs ? [await killRepeatedly(system, 3, kills - inPairs)] : []
    return [...results, await killRepeatedly(system, 2, inPairs)]
  })
}

/** Kills four processes that share a SQLite file, first one at a time and then all at once. */
export function measureSqliteKills({ kills, callers }) {
  const totalKills = Math.ceil(kills / 10)
  return forEachStore(['sqlite'], (system) => {
    return withService(system, 4, async (service) => {
      await killOneAtATime(service, kills, callers)
      for (let trial = 0; trial < totalKills; trial++) await killAll(service, callers)
      return { members: 4, kills, totalKills, ...(await service.check()) }
    })
  })
}

/**
 * Restarts each of three members in turn, and waits only until its replacement is ready. Each store
 * runs alone, because the slowest call would otherwise measure the competition for the CPU.
 */
export function measureRollingRestarts({ stores, rollouts, callers }) {
  const measure = (system) => {
    return withService(system, 3, async (service) => {
      await service.startLoad(KEYS, callers)
      const from = now()
      for (let restart = 0; restart < 3 * rollouts; restart++) {
        await service.prepareReplacement()
        await service.callAll('burst', { ms: 150 })
        await sleep(50)
        const [oldest] = service.members
        await service.leave(oldest)
        await service.replace(oldest, { keepsIdentity: restart % 2 === 0 })
      }
      await service.stabilise()
      const counts = await service.check()
      const slowestMs = slowestCall(service.operations, { from, to: now() })
      return { restarts: 3 * rollouts, slowestMs, ...counts }
    })
  }
  return withServers(stores, async (systems) => {
    const results = {}
    for (const system of systems) results[system.system] = await measure(system)
    return results
  })
}

/**
 * Kills the oldest member under load, and replaces it when the survivors have repaired their backups.
 * Returns the periods of the failover and of the rejoin.
 */
async function killAndRejoin(service, keys) {
  await service.prepareReplacement()
  // A random delay keeps the kills out of step with the members' timers.
  await sleep(300 + 300 * Math.random())
  const [victim] = service.members
  const killedAt = now()
  await service.kill(victim)
  await service.stabilise()
  // Let the delayed calls finish, so that they do not count towards the rejoin.
  await service.callAll('stopLoad')
  const repairedAt = now()
  await service.startLoad(keys)
  await service.replace(victim, { keepsIdentity: true })
  await service.stabilise()
  return { failover: { from: killedAt, to: repairedAt }, rejoin: { from: repairedAt, to: now() } }
}

/** Measures the slowest call from each kill until the survivors have repaired their backups. */
export async function measurePauses({ pauseKills, manyEntities }) {
  const measure = (system, count) => {
    return withService({ system }, 3, async (service) => {
      if (system === 'memory') await service.share('fill', count, { bytes: 1_000 })
      await service.startLoad(count)
      const [failovers, rejoins] = [[], []]
      for (let trial = 0; trial < pauseKills; trial++) {
        const { failover, rejoin } = await killAndRejoin(service, count)
        failovers.push(failover)
        rejoins.push(rejoin)
      }
      await service.callAll('stopLoad')
      const slowest = (window) => slowestCall(service.operations, window)
      const failed = service.operations.filter(({ error }) => error !== undefined).length
      return {
        entities: count,
        slowestMs: failovers.map((window) => Math.round(slowest(window))),
        rejoinMs: median(rejoins.map(slowest)),
        repairMs: median(failovers.map(({ from, to }) => to - from)),
        ...(system === 'memory' ? await service.check() : { failed }),
      }
    })
  }
  return {
    forward: await measure('forward', KEYS),
    few: await measure('memory', KEYS),
    many: await measure('memory', manyEntities),
  }
}

/**
 * Compares the slowest call per kill with that of an earlier release. Each build has a cluster of its
 * own. The clusters take turns, so that a change in the machine's load affects both builds.
 */
export function measureAgainstRelease({ stores, release, releaseKills }) {
  const build = baselineFolder(release)
  const alternate = async (services) => {
    const slowestMs = services.map(() => [])
    for (const service of services) await service.share('fill', KEYS, { bytes: 1_000 })
    for (let trial = 0; trial < releaseKills; trial++) {
      for (const at of trial % 2 === 0 ? [0, 1] : [1, 0]) {
        const service = services[at]
        await service.startLoad(KEYS)
        const { failover } = await killAndRejoin(service, KEYS)
        await service.callAll('stopLoad')
        slowestMs[at].push(Math.round(slowestCall(service.operations, failover)))
      }
    }
    const [current, earlier] = await Promise.all(services.map((service) => service.check()))
    return {
      current: { slowestMs: slowestMs[0], ...current },
      earlier: { slowestMs: slowestMs[1], ...earlier },
    }
  }
  return withServers(stores, async (systems) => {
    const results = {}
    for (const system of systems) {
      results[system.system] = await withService(system, 3, (current) => {
        return withService({ ...system, build }, 3, (earlier) => alternate([current, earlier]))
      })
    }
    return { release, kills: releaseKills, stores: results }
  })
}

/** Kills one of three members that hold very many entities, and watches the event loops. */
export function measureScale({ scaleEntities: count, scaleSamples }) {
  const bytes = 100
  return withService({ system: 'memory' }, 3, async (service) => {
    const phase = async (run) => {
      await service.callAll('longestBlock')
      const start = now()
      await run()
      const blocks = await service.callAll('longestBlock')
      return {
        ms: now() - start,
        blockMs: Math.max(...blocks.map(({ wallMs }) => wallMs)),
        gcMs: Math.max(...blocks.map(({ gcMs }) => gcMs)),
        blockCpuMs: Math.max(...blocks.map(({ cpuMs }) => cpuMs)),
      }
    }
    const fill = await phase(() => service.share('fill', count, { bytes }))
    await service.stabilise()
    const residentBytes = Math.max(...(await service.callAll('residentBytes')))
    await service.startLoad(count)
    const spare = await service.prepareReplacement()
    const [victim] = service.members
    const failover = await phase(() => service.kill(victim).then(() => service.stabilise()))
    await spare.call('longestBlock')
    const rejoin = await phase(async () => {
      await service.replace(victim, { keepsIdentity: true })
      await service.stabilise()
    })
    const counts = await service.check()
    const stride = Math.ceil(count / scaleSamples)
    for (const missing of await service.share('countMissing', count, { bytes }, stride)) {
      counts.lost += missing
    }
    return { entities: count, residentBytes, fill, failover, rejoin, ...counts }
  })
}
