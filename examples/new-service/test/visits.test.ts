import assert from 'node:assert/strict'
import { test } from 'node:test'
import { testEntity } from 'gyre/entities'
import { simulate } from 'gyre/sim'
import { Visits, openVisits } from '../src/visits.js'

test('visits are counted until the alarm forgets the user', async () => {
  const visits = testEntity(Visits)
  assert.equal(await visits.stub.add(), 1)
  assert.equal(await visits.stub.add(), 2)
  await visits.runAlarm()
  assert.deepEqual(visits.state, { count: 0 })
})

test('no visits are lost when one process crashes and another leaves', async () => {
  await simulate({ nodes: 3, seed: 1 }, async (world) => {
    const clusters = await world.joinAll()
    const [first, second, third] = clusters.map((cluster) => openVisits(cluster).get('ada'))
    assert.equal(await first.add(), 1)
    assert.equal(await second.add(), 2)
    world.kill(0)
    assert.equal(await third.add(), 3)
    await clusters[1].leave()
    assert.equal(await third.add(), 4)
  })
})
