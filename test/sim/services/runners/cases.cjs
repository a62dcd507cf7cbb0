// The same two tests for every runner. The second one fails, so that the runner prints its details.
const assert = require('node:assert/strict')

module.exports = (test, simulate) => {
  const play = (env) => {
    const program = (node) => node.exec('shop.ts', { env })
    return simulate({ nodes: 3, program }, async (world) => {
      await world.sleep(6_000)
      world.partition([[0, 1], [2]])
      await world.sleep(30_000)
      assert.equal(await (await fetch('http://node-2:3000/')).text(), '8')
      assert.equal(await (await fetch('http://node-2:3001/')).text(), '32 bytes')
      console.log(`trace ${world.trace.hash}`)
    })
  }
  test('an isolated member takes every slot', () => play({}))
  test('the strict service fails', () => play({ STRICT: 'yes' }))
}
