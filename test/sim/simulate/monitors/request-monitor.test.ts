import t from 'tap'
import { unreachableHost } from '../../../../sim/world/virtual-socket.js'
import {
  DROP,
  PASS,
  simulate,
  type SimulatedNode,
  type SimulatedWorld,
} from '../../../../sim/index.js'

t.test('requests that reach no handler on a healthy network fail the simulation', async (t) => {
  const program = async (node: SimulatedNode): Promise<void> => {
    const ring = (await node.join()).ring('jobs', { slots: 16 })
    ring.handle('ask', () => Uint8Array.of(node.index))
  }
  const asked = async (world: SimulatedWorld): Promise<string[]> => {
    await world.sleep(20_000)
    const ring = world.node(1).cluster?.ring('jobs', { slots: 16 })
    const keys = Array.from({ length: 16 }, (_, i) => `key ${i}`)
    const answers = keys.map((key) => ring?.forward('ask', key, Uint8Array.of(1)))
    const codes = answers.map((answer) =>
      answer?.then(
        () => 'answered',
        ({ code }) => code,
      ),
    )
    return [...new Set((await Promise.all(codes)) as string[])]
  }
  t.same(await simulate({ nodes: 3, program }, asked), ['answered'])
  // This rule drops all TCP traffic without reporting a partition, so the checks consider the
  // network healthy. The first member owns every slot, so the requests are sent from the second.
  const lossy = simulate({ nodes: 3, program }, async (world) => {
    await world.sleep(5_000)
    world.rule({ judge: ({ stream }) => (stream ? DROP : PASS), cuts: () => false })
    await asked(world)
  })
  await t.rejects(lossy, { code: 'UNSAFE', message: /^R19 / })
})

t.test('an address without a host neither responds nor runs callbacks', async (t) => {
  const side = unreachableHost(3)
  side.when(() => t.fail('an address without a host has run a callback'))
  t.equal(side.answers, 'nothing')
})
