import t from 'tap'
import { ParcelService } from '../../../entities/memory/parcel-service.js'
import { ParcelWorkload } from '../../../entities/memory/parcel-workload.js'
import { simulate } from '../../../../../sim/index.js'

t.test('the audit finds a missing write, unless the loss of its slot is excused', async (t) => {
  await simulate({ nodes: 3, seed: 1, checks: false }, async (world) => {
    const service = new ParcelService(world)
    const caller = await service.start()
    for (let count = 0; count < 2; count++) await service.start(1_000_000)
    const workload = new ParcelWorkload(world, caller)
    t.equal(await workload.write(), 'acknowledged')
    await world.sleep(1_000)
    t.equal(await workload.findDamage(() => false), undefined)
    for (const type of Object.values(caller.types)) await type.get('k0').remove()
    t.match(await workload.findDamage(() => false), /"k0" has 0 characters/)
    t.equal(await workload.findDamage(() => true), undefined)
  })
})

t.test('a write with an unknown outcome may occupy memory, unlike a rejected write', async (t) => {
  for (const [code, outcome, occupiesMemory] of [
    ['BUSY', 'refused', false],
    ['DEADLINE', 'unknown', true],
    ['CALL_LOST', 'unknown', true],
  ]) {
    const run = () => Promise.reject(Object.assign(new Error('failed'), { code }))
    const workload = new ParcelWorkload({ node: () => ({ run }) } as never, {} as never)
    t.same([await workload.write(), workload.bytes > 0], [outcome, occupiesMemory], `${code}`)
  }
})
