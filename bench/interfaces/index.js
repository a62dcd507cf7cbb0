// Times every interface that sends a request to another member, beside another build, unencrypted Moleculer
// and a bare TLS socket. All of them take turns in short rounds, and each ratio is taken within a round.
//
//     npm run bench -- interface-costs --set release=COMMIT_OR_FOLDER
import { nameOf, PREVIOUS_RELEASE } from '../../test/released/releases.js'
import { baselineFolder } from '../baseline.js'
import { CURRENT_BUILD } from '../entities/build.js'
import { formatRatioQuartiles, inTurn, valuesOf } from '../entities/runs.js'
import { AppProcess } from '../entities/service.js'
import { formatNumber, median, table } from '../report.js'

const MEMBER = new URL('./member.js', import.meta.url)
/** In shorter rounds, a contestant pays for the garbage of the previous one. */
const ROUND_MS = 200
/** V8 optimises the code during the first load, and optimises parts of it again for each later load. */
const [FIRST_WARM_UP_MS, WARM_UP_MS] = [1_000, 600]
/** `cluster.request` refuses more than 64 MiB in flight. A round of this size is slow, so it has fewer rounds. */
const HEAVY = { bytes: 32_000_000, rounds: 3 }

/** Starts a server and a client, and returns one contestant for each of their interfaces. */
async function startSystem(processes, owner, system, build) {
  const [server, client] = [0, 1].map(() => new AppProcess(build, undefined, MEMBER))
  processes.push(server, client)
  const address = await server.call('serve', { system })
  const names = await client.call('connect', { system, server: address })
  return names.map((name) => ({ owner, name, server, client }))
}

async function measure({ name, server, client }, load, ms) {
  const cpuMicros = async () => (await client.call('cpuMicros')) + (await server.call('cpuMicros'))
  const before = await cpuMicros()
  const { count, latencyMicros } = await client.call('run', { name, ...load, ms })
  return { cpuMicros: ((await cpuMicros()) - before) / count, latencyMicros }
}

/** Returns the rounds of each contestant, by its owner and the name of its interface. */
async function compare(contestants, load, rounds, warmUpMs) {
  const results = {}
  for (const contestant of contestants) {
    await measure(contestant, load, warmUpMs)
    results[contestant.owner] = { ...results[contestant.owner], [contestant.name]: [] }
  }
  for (let round = 0; round < rounds; round++) {
    for (const contestant of inTurn(contestants, round))
      results[contestant.owner][contestant.name].push(await measure(contestant, load, ROUND_MS))
  }
  return results
}

export async function benchInterfaceCosts(settings = {}) {
  const {
    rounds = 11,
    timeScale = 1,
    build = CURRENT_BUILD,
    release = nameOf(PREVIOUS_RELEASE),
  } = settings
  const { sizes = [10, 20_000, 1_000_000], widths = [128, 1] } = settings
  const processes = []
  try {
    const current = await startSystem(processes, 'current', 'gyre', build)
    const earlier = await startSystem(processes, 'earlier', 'gyre', baselineFolder(release))
    const contestants = [
      ...current.flatMap((contestant, at) => [contestant, earlier[at]]),
      ...(await startSystem(processes, 'peers', 'moleculer', build)),
      ...(await startSystem(processes, 'peers', 'socket', build)),
    ]
    const results = []
    const loadsOf = (bytes) =>
      widths.map((width) => ({ bytes, callers: Math.min(width, Math.ceil(HEAVY.bytes / bytes)) }))
    for (const load of sizes.flatMap(loadsOf)) {
      const limit = load.bytes * load.callers < HEAVY.bytes ? rounds : HEAVY.rounds
      const warmUpMs = timeScale * (results.length === 0 ? FIRST_WARM_UP_MS : WARM_UP_MS)
      results.push({
        ...load,
        ...(await compare(contestants, load, Math.min(rounds, limit), warmUpMs)),
      })
    }
    return results
  } finally {
    await Promise.all(processes.map((process) => process.exit()))
  }
}

function describe(title, field, { current, earlier, peers }) {
  const rows = Object.entries({ ...current, ...peers }).map(([name, own]) => {
    const values = valuesOf(own, field)
    const ratios = [earlier[name], ...Object.values(peers)].map((other) =>
      other && other !== own ? formatRatioQuartiles(values, valuesOf(other, field)) : '–',
    )
    return [name, formatNumber(median(values), 1)].concat(ratios)
  })
  const others = ['other build', ...Object.keys(peers)].map((name) => `÷ ${name}`)
  return table(title, [['Interface', 'µs', ...others], ...rows])
}

export function describeInterfaceCosts(results) {
  return results.flatMap((result) => {
    const load = `${formatNumber(result.bytes)} bytes, ${result.callers} in flight`
    const cpu = describe(`CPU time of both processes per call: ${load}`, 'cpuMicros', result)
    return result.callers > 1
      ? cpu
      : [...cpu, ...describe(`Latency: ${load}`, 'latencyMicros', result)]
  })
}
