import t from 'tap'
import { Entity, EntityTask, entities, memoryStore } from '../../../../lib/entities/index.js'
import { joinCluster } from '../../../../lib/index.js'
import { rounds } from '../../../support/rounds.js'
import { until } from '../../../support/until.js'

/** The long form exceeds the 128 MiB at which a link ends. */
const TASKS = rounds(400, 20)
const RESULT = 'x'.repeat(1_000_000)

t.test(`${TASKS} results of 1 MB that finish together are delivered, and not resent`, async (t) => {
  let finish!: (result: string) => void
  const finished = new Promise<string>((resolve) => (finish = resolve))
  const seen = { runs: 0, results: 0, whileCongested: 0, faults: [] as string[] }
  const delivered = new Set<string>()
  const run = (): Promise<string> => {
    seen.runs++
    return finished
  }
  class Report extends Entity {
    state = {}
    job: EntityTask<Report, [], string> = new EntityTask(
      this,
      'job',
      run,
      ({ result }) => void (result === RESULT && delivered.add(this.key)),
      { runOn: 'any' },
    )
    read(): void {}
    start(): void {
      this.job.start()
    }
  }
  const first = await joinCluster({ bind: '127.0.0.1:0' })
  const clusters = [first, await joinCluster({ bind: '127.0.0.1:0', seeds: [first.self.endpoint] })]
  const types = clusters.map((cluster) => {
    t.teardown(() => cluster.close())
    cluster.on('fault', ({ message }) => void seen.faults.push(message))
    return entities(cluster, 'reports', Report, { store: memoryStore(), ring: { slots: 16 } })
  })
  const moveAllTo = async (index: number): Promise<void> => {
    clusters.forEach((cluster, at) => cluster.setTraits({ weight: at === index ? 1 : 0 }))
    await until(() => types[index].ring.owned.length === 16)
  }
  const { peers } = types[0].ring
  const open = peers.openLink.bind(peers)
  peers.openLink = (id, topic, listener) => {
    if (topic !== 'entities.runs') return open(id, topic, listener)
    let hasRoom = true
    const link = open(id, topic, {
      receive: (frame) => listener.receive(frame),
      closed: (end) => listener.closed(end),
      drained() {
        hasRoom = true
        listener.drained?.()
      },
    })
    const send = link.send.bind(link)
    link.send = (frame) => {
      if (frame.length > RESULT.length) seen.results++
      if (!hasRoom) seen.whileCongested++
      return (hasRoom = send(frame))
    }
    return link
  }

  // The memory store opens while both members are hosts.
  await types[0].get('0').read()
  // The tasks stay on the first member while their entities move to the second.
  await moveAllTo(0)
  for (let key = 0; key < TASKS; key++) await types[0].get(`${key}`).start()
  await until(() => seen.runs === TASKS)
  await moveAllTo(1)
  finish(RESULT)
  await until(() => delivered.size === TASKS, 300_000)
  t.same([seen.runs, seen.whileCongested, seen.faults], [TASKS, 0, []])
  // A check that crosses a response makes the runner repeat that result.
  t.ok(seen.results < 1.1 * TASKS, `${seen.results} transmissions`)
})
