// The faults that one member can have. Each function starts its fault, and returns a function that ends the fault.

function cutBothWays({ world }, left, right) {
  const repairs = [world.cut(left, right), world.cut(right, left)]
  return () => repairs.forEach((repair) => repair())
}

const indexesOf = (members) => members.map(({ index }) => index)

/** Returns a fault that ends the process, and whose end starts a new one. */
const stopWith = (method, options) => (run, victim) => {
  run.world[method](victim.index)
  victim.exited()
  return () => victim.join(options)
}

/** The faults that end the victim's process. */
export const ENDING_FAULTS = ['killed', 'rebooted', 'replaced']

export const FAULTS = {
  offline: (run, victim, healthy) => cutBothWays(run, [victim.index], indexesOf(healthy)),
  'receives nothing': ({ world }, victim, healthy) => world.cut(indexesOf(healthy), [victim.index]),
  'sends nothing': ({ world }, victim, healthy) => world.cut([victim.index], indexesOf(healthy)),
  'cut link': (run, victim, healthy) =>
    cutBothWays(run, [victim.index], [run.dice.pick(healthy).index]),
  paused({ world, plan }, victim) {
    world.stall(victim.index, plan.faultMs)
    victim.hasPaused = true
    return () => {}
  },
  killed: stopWith('kill'),
  rebooted: stopWith('crash'),
  replaced: stopWith('crash', { id: 'replacement' }),
  'no lease store'(_run, victim) {
    victim.isStoreDown = true
    return () => (victim.isStoreDown = false)
  },
}
