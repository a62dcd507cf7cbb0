import t from 'tap'
import * as http from '../../../../lib/adapters/http/index.js'
import { Entity, entities, memoryStore } from '../../../../lib/entities/index.js'
import { entitySockets } from '../../../../lib/entities/sockets/server/index.js'
import { simulate } from '../../../../sim/index.js'
import { rounds } from '../../../support/rounds.js'
import { startService } from './service.js'
import { SHAPES, checkOutcomes } from './shapes.js'
import { PEM, Trial } from './trial.js'

const gyre = { ...http, Entity, entities, memoryStore, entitySockets }

async function startMember(node, kind, handled) {
  const ports = [8080, 8081].slice(0, kind.servers ?? 1)
  const member = { host: node.id, ports }
  let signalledAt
  const ignore = () => {}
  const info = ({ event }) => {
    if (event === 'leaving') member.leftAfterMs = Date.now() - signalledAt
  }
  const cluster = await node.join({
    minMembers: kind.members ?? 1,
    meta: Buffer.from(`${node.id}:8080`),
    logger: { debug: ignore, info, warn: ignore, error: ignore },
  })
  const stop = await startService(gyre, cluster, { kind, ports, pem: PEM }, (id) => handled.add(id))
  member.stop = async () => {
    signalledAt = Date.now()
    await node.run(stop)
    member.stoppedAfterMs = Date.now() - signalledAt
  }
  return member
}

for (const [name, shape] of Object.entries(SHAPES)) {
  const { members: nodes = 1, stopsByMs = 4_900, leavesByMs = stopsByMs } = shape
  const skip = shape.tls && !PEM && 'openssl is not installed'
  t.test(`a shutdown loses no handled request with ${name}`, { skip }, async (t) => {
    for (let seed = 1; seed <= rounds(10, 1); seed++) {
      await simulate({ nodes, seed }, async (world) => {
        const handled = new Set<string>()
        const starts = Array.from({ length: nodes }, (_, at) =>
          world.node(at).run(() => startMember(world.node(at), shape, handled)),
        )
        const members = await Promise.all(starts)
        await world.sleep(2_000)
        checkOutcomes(t, shape, await new Trial(shape, members).run(handled))
        const [{ leftAfterMs, stoppedAfterMs }] = members
        t.ok(leftAfterMs <= leavesByMs, `the handoff starts after ${leftAfterMs} ms`)
        t.ok(stoppedAfterMs <= stopsByMs, `the service has stopped after ${stoppedAfterMs} ms`)
      })
    }
  })
}
