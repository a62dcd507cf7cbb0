import assert from 'node:assert/strict'
import { test } from 'node:test'
import { simulate } from 'gyre/sim'
import { Visits } from '../src/visits.js'

test('no visits are lost when processes leave one after another', async () => {
  await simulate({ nodes: 3, seed: 1 }, async (world) => {
    const clusters = await world.joinAll()
    const [first, second, third] = clusters.map((cluster) => new Visits(cluster))
    await Promise.all(clusters.map((cluster) => cluster.ring('users').settled()))
    assert.equal(await first.count('ada'), 1)
    assert.equal(await second.count('ada'), 2)
    await clusters[0].leave()
    assert.equal(await third.count('ada'), 3)
    await clusters[1].leave()
    assert.equal(await third.count('ada'), 4)
  })
})
