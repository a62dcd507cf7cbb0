import assert from 'node:assert/strict'
import { test } from 'node:test'
import { testEntity } from 'gyre/entities'
import { Visits } from '../src/visits.js'

test('visits are counted until the alarm forgets the user', async () => {
  const visits = testEntity(Visits)
  assert.equal(await visits.stub.add(), 1)
  assert.equal(await visits.stub.add(), 2)
  await visits.runAlarm()
  assert.deepEqual(visits.state, { count: 0 })
})
