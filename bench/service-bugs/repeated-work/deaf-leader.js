// A leader calls an API every 2 s. BUG: it ignores its signal, and continues after it has lost its slot.
// Check: rising tokens
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { BUG, cluster, performEffect, serve } from '../order-kit.js'

const voters = ['node-0', 'node-1', 'node-2']
cluster.ring('leader', { slots: 1, mode: 'majority', voters }).each(async ({ signal, token }) => {
  const mayContinue = () => BUG || !signal.aborted
  for (; mayContinue(); await sleep(2_000)) await performEffect(token, randomUUID()).catch(() => {})
})
serve({ order() {} })
