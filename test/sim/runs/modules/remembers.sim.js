// A simulation that fails if its module state survives from an earlier run.
import { simulation } from '../../../../dist/sim/index.js'

let runs = 0

export default simulation({ nodes: 1 }, async (world) => {
  runs++
  if (world.seed === 9) await world.until(() => false, 10)
  if (runs > 1) throw new Error('an earlier run is still here')
})
