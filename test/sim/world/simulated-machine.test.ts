import { SimulatedMachine } from '../../../sim/world/simulated-machine.js'
import t from 'tap'

t.test('a paused machine queues its inputs until the receive buffer is full', async (t) => {
  const machine = new SimulatedMachine()
  const done: number[] = []
  machine.frozenUntil = 100
  t.ok(machine.isBusy(50))
  for (let i = 0; i < 300; i++) machine.defer(100, () => done.push(i))
  t.equal(machine.overflowed, 300 - Math.floor(212_992 / 768))
  t.notOk(machine.catchUp(50))
  t.ok(machine.catchUp(100))
  t.equal(done.length, 300 - machine.overflowed)
  machine.slowUs = 10
  machine.frozenUntil = 0
  machine.defer(1, () => done.push(-1))
  machine.defer(1, () => done.push(-2))
  t.notOk(machine.catchUp(200), 'the machine is still busy with the first input')
  t.equal(done.at(-1), -1)
  machine.clear()
  t.notOk(machine.isBusy(300))
  t.ok(machine.takesTime(300))
})
