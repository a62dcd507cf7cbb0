import t from 'tap'
import { entities } from '../../../lib/entities/index.js'
import { RunningEntity } from '../../../lib/objects/stored/running-entity.js'
import { rounds } from '../../support/rounds.js'
import { isSoak } from '../../support/soak.js'
import { type Boxes, range, withBoxes } from './boxes.js'

const ALWAYS = { keepOpen: () => true }

const saveAll = (boxes: Boxes, count: number) =>
  Promise.all(range(count).map((key) => boxes.save(`${key}`, 1)))

function crash(boxes: Boxes): Promise<void> {
  boxes.world.kill(0)
  return boxes.startAll()
}

t.test('running objects are open again within 2 s of a first kill', (t) =>
  withBoxes(2, ALWAYS, async (boxes, world) => {
    const count = rounds(2_000, 150)
    await saveAll(boxes, count)
    world.kill(0)
    await world.sleep(2_000)
    t.equal(boxes.openKeys.length, count)
  }),
)

t.test(
  'a second crash of the only member delays an object, unless the object has run for long',
  (t) =>
    withBoxes(1, ALWAYS, async (boxes, world) => {
      await boxes.save('a', 1)
      await boxes.restart()
      await crash(boxes)
      t.same(boxes.openKeys, ['a'], 'a graceful stop is not counted')
      await world.sleep(60_000)
      await boxes.restart()
      await crash(boxes)
      t.same(boxes.openKeys, ['a'], 'the first crash has been forgotten')
      await crash(boxes)
      await t.rejects(boxes.get('a'), { code: 'BUSY', message: /was open in 2 crashes/ })
      t.match(boxes.status().problems, [{ code: 'OBJECTS_FAILING' }])
      await world.sleep(12_500)
      t.same([boxes.openKeys, boxes.status().problems], [['a'], []])
    }),
)

t.test('an object that runs for some seconds between kills is delayed only by the fourth', (t) =>
  withBoxes(1, ALWAYS, async (boxes, world) => {
    await boxes.save('a', 1)
    const open: number[] = []
    for (const _ of range(4)) {
      await world.sleep(4_000)
      await crash(boxes)
      open.push(boxes.openKeys.length)
    }
    t.same(open, [1, 1, 1, 0])
  }),
)

t.test('a graceful stop of all members is not counted as a crash', (t) =>
  withBoxes(3, ALWAYS, async (boxes, world) => {
    await saveAll(boxes, 12)
    for (const gapMs of [0, 0, 30, 30]) {
      await Promise.all(range(3).map((at) => world.sleep(at * gapMs).then(() => boxes.stop(at))))
      await boxes.startAll()
    }
    t.same([boxes.openKeys.length, boxes.faultCodes], [12, []])
  }),
)

t.test("the status's advice ends a delay, and keeps the snapshot", (t) =>
  withBoxes(1, ALWAYS, async (boxes, world) => {
    await boxes.save('a', 7)
    for (const _ of range(2)) await crash(boxes)
    const advice = boxes.status().problems[0].help.replace('KEY', 'a')
    const [, type, key] = /gyre entities delete (\S+) (\S+)/.exec(advice)
    await t.rejects(boxes.get('a'), { code: 'BUSY' })
    await boxes.stop(0)
    const cluster = await world.join(0)
    await world.node(0).run(async () => {
      const claims = entities(cluster, type, RunningEntity, { store: boxes.storeOf(0) })
      await claims.repair(key, { action: 'delete' })
    })
    await crash(boxes)
    t.same([boxes.openKeys, await boxes.get('a')], [['a'], 7])
  }),
)

t.test('a process that was only paused is not counted as crashed', (t) =>
  withBoxes(2, ALWAYS, async (boxes, world) => {
    await boxes.save('a', 1)
    for (const _ of range(2)) {
      world.stall(boxes.ownerOf('a'), 7_000)
      await world.sleep(12_000)
    }
    t.same([boxes.closes.filter((one) => one === 'a lost').length, boxes.faultCodes], [2, []])
    t.same(boxes.openKeys, ['a'])
  }),
)

t.test('beside an object that keeps crashing its process, the others keep running', (t) =>
  withBoxes(3, { ...ALWAYS, ring: { slots: 64 } }, async (boxes, world) => {
    const [count, durationMs] = [30, isSoak ? 900_000 : 60_000]
    await saveAll(boxes, count + 1)
    let [crashes, samples, open] = [0, 0, 0]
    for (const endsAt = world.now + durationMs; world.now < endsAt; await world.sleep(250)) {
      open += boxes.openKeys.filter((key) => key !== '0').length
      samples++
      const victim = boxes.objects.findIndex((objects, index) => {
        return world.node(index).up && objects.entries().some(([key]) => key === '0')
      })
      if (victim < 0) continue
      crashes++
      boxes.objects[victim] = { entries: () => [] } as never
      world.kill(victim)
      void world.sleep(2_000).then(() => boxes.start(victim))
    }
    const share = open / samples / count
    t.ok(crashes >= 3 && crashes <= (isSoak ? 7 : 4), `${crashes} crashes`)
    t.ok(
      share > (isSoak ? 0.9 : 0.75),
      `the others were open for ${Math.round(100 * share)} % of the time`,
    )
  }),
)
