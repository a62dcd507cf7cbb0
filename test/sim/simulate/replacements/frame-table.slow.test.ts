import t from 'tap'
import { packStack, unpackStack } from '../../../../lib/base/portable-stack.js'
import { simulate } from '../../../../sim/simulate/simulate.js'

const stackAt = (line: number): string => `Error: broken\n    at main.js:${line}:1`

t.test('a simulation retains the frames of its last 100,000 stacks', async (t) => {
  await simulate({ nodes: 1 }, async () => {
    const packed = Array.from({ length: 100_001 }, (_, line) => packStack(stackAt(line)))
    t.equal(unpackStack(packed[0]), 'Error: broken\n    at <frames 1>')
    t.equal(unpackStack(packed[1]), stackAt(1))
  })
  t.equal(packStack(stackAt(1)), stackAt(1), 'a stack outside a simulation is unchanged')
})
