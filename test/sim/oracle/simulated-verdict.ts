import { simulate } from '../../../sim/index.js'
import { entryOf } from '../exec/programs.js'
import { serviceOf, TRIALS } from './trials.js'

export function simulatedVerdict(t, name, version, seed) {
  const file = entryOf(t, { data: '' })
  const env = { SERVER: 'node-0', FILE: file, VERSION: version }
  // A crash without a fault is the verdict of some trials.
  return simulate({ nodes: 3, seed, allow: ['failed-processes'] }, (world) =>
    TRIALS[name].run({
      file,
      start: (index) =>
        world.node(index).exec(serviceOf(name), { env: { ...env, INDEX: `${index}` } }),
      output: (index) => world.node(index).output,
      kill: (index) => world.kill(index),
      stop: (index) => world.stop(index),
      pause(index, meanwhile) {
        world.stall(index, 2_000)
        return meanwhile()
      },
      partition: () => world.partition([[0], [1, 2]]),
    }),
  )
}
