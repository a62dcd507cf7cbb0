import { simulation } from 'gyre/sim'

const program = (node) => node.exec('shop.ts', { env: { STRICT: 'yes' } })
const faults = [
  { kind: 'delay', atMs: 1_000, forMs: 500 },
  { kind: 'kill', atMs: 1_500, nodes: [1] },
]

export default simulation({ nodes: 2, durationMs: 2_500, program, faults }, (world) =>
  world.sleep(6_000),
)
