// Compares a new cluster with the same cluster after many members have been replaced under new ids.
// Half of the replaced members are killed, and the other half leave gracefully.
//
//     node --expose-gc test/system/aged-cluster.js [--replacements 500,5000] [--samples 60]
//
// Exits with 1 if the detection time, the healing time or the size of status() has grown by more
// than 20 %.
import { parseArgs } from 'node:util'
import { loadBuild } from '../../bench/entities/build.js'
import { buildChecked } from '../../build/checked.js'

const { simulate } = await loadBuild(await buildChecked(), ['./sim'])

const { values } = parseArgs({
  options: {
    replacements: { type: 'string', default: '500,5000' },
    samples: { type: 'string', default: '60' },
  },
})
const ages = [0, ...values.replacements.split(',').map(Number)]
const samples = Number(values.samples)
const [VISITOR, FOUNDER] = [3, 4]
const MAX_GROWTH = 1.2
const rows = []

await simulate({ nodes: 5, seed: 1, checks: false, limitMs: 8e7 }, async (world) => {
  let visitors = 0
  const join = async (index, id, seed) => {
    const cluster = await world.join(index, { id, seeds: [world.node(seed).endpoint] })
    if (index !== VISITOR) world.node(index).run(() => cluster.ring('jobs', { slots: 16 }))
    return cluster
  }
  const visit = () => join(VISITOR, `api-7d9f8b6c5d-${String(visitors++).padStart(5, '0')}`, 0)
  const leave = async (index, cluster) => {
    await world.node(index).run(() => cluster.leave())
    world.kill(index)
  }
  // The only seed leaves, so partitions can heal only by reconnecting to members that were declared
  // faulty.
  const founder = await join(FOUNDER, 'founder', FOUNDER)
  const members = []
  for (const index of [0, 1, 2]) members.push(await join(index, `member-${index}`, FOUNDER))
  await world.sleep(3_000)
  await leave(FOUNDER, founder)
  const untilSizes = async (...sizes) => {
    const from = world.now
    while (members.some((one, i) => one.members.length !== sizes[i])) await world.sleep(25)
    return world.now - from
  }
  const mean = async (measure) => {
    let sum = 0
    for (let i = 0; i < samples; i++) sum += await measure((i + 0.5) / samples)
    return Math.round(sum / samples)
  }
  const seen = { attempt: false }
  const { driver } = members[0].components
  const sync = driver.sync.bind(driver)
  driver.sync = (member) => {
    if (driver.node.table.id(member).startsWith('member-')) seen.attempt = true
    sync(member)
  }
  const heal = async (phase) => {
    const reconnect = world.partition([[0], [1, 2, 3, 4]])
    await untilSizes(1, 2, 2)
    // The healing time depends on how soon the next reconnect attempt is due. The samples are
    // therefore spread evenly over the reconnect interval. With random timing, it would take
    // hundreds of samples for the mean to settle within 20 %.
    await world.sleep(10_000)
    seen.attempt = false
    while (!seen.attempt) await world.sleep(25)
    await world.sleep(10_000 * phase)
    reconnect()
    const ms = await untilSizes(3, 3, 3)
    await world.sleep(2_000)
    return ms
  }
  const detect = async (phase) => {
    await visit()
    await world.sleep(2_000 + 1_000 * phase)
    world.crash(VISITOR)
    return untilSizes(3, 3, 3)
  }

  let replaced = 0
  for (const replacements of ages) {
    const [cpu, before] = [process.cpuUsage(), replaced]
    for (; replaced < replacements; replaced++) {
      const visitor = await visit()
      await world.sleep(300)
      if (replaced % 2 === 0) world.kill(VISITOR)
      else await leave(VISITOR, visitor)
      await untilSizes(3, 3, 3)
    }
    const cpuMs = process.cpuUsage(cpu).user / 1_000 / Math.max(1, replaced - before)
    globalThis.gc?.()
    const heapKB = Math.round(process.memoryUsage().heapUsed / 1_000)
    const statusBytes = JSON.stringify(members[0].status()).length
    const [healMs, detectMs] = [await mean(heal), await mean(detect)]
    rows.push({ replacements, detectMs, healMs, statusBytes, cpuMs: Math.round(cpuMs), heapKB })
    console.log(JSON.stringify(rows.at(-1)))
  }
})

const [fresh, ...aged] = rows
const compare = (row, base, name) => {
  if (row[name] <= MAX_GROWTH * base[name]) return
  console.error(
    `${name} grew from ${base[name]} to ${row[name]} after ${row.replacements} replacements`,
  )
  process.exitCode = 1
}
for (const row of aged) {
  for (const name of ['detectMs', 'healMs']) compare(row, fresh, name)
  for (const name of ['detectMs', 'healMs', 'statusBytes']) compare(row, aged[0], name)
}
