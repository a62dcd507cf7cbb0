import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import t, { type Test } from 'tap'
import { WebSocket } from 'ws'
import { Entity, entities, memoryStore } from '../../../lib/entities/index.js'
import { joinCluster } from '../../../lib/index.js'
import '../../support/children.js'
import { until } from '../../support/until.js'
import { isSoak } from '../../support/soak.js'

// Five real processes host the entities, and this process only calls them. Each further crash needs a
// new cluster, so exhausted memory and the endless loop run only in
// `npm run test:soak -- poisoned-cluster`.

const MEMBER = fileURLToPath(new URL('./poisoned-member.js', import.meta.url))
const PROCESSES = 5
const KEYS = Array.from({ length: 200 }, (_, index) => `bystander-${index}`)
/** A process that does not respond within this time is treated as blocked. */
const BLOCKED_MS = 10_000

/** A caller needs only the names of the methods in victim.js. */
class Victim extends Entity {
  state = {}
  set(_value: number): void {}
  get(): number | void {}
  call(_mistake: string): void {}
  remind(_mistake: string): void {}
  post(_to: string, _mistake: string): void {}
}

interface State {
  readonly port: number
  readonly owners: number
  readonly isStable: boolean
}

/** Resolves with undefined if the process has exited or is blocked. */
function stateOf(child: ChildProcess): Promise<State | undefined> {
  return new Promise((resolve) => {
    const finish = (state?: State): void => {
      clearTimeout(timer)
      child.off('message', receive).off('disconnect', finish)
      resolve(state)
    }
    const receive = ({ state }: { state?: State }): void => state && finish(state)
    const timer = setTimeout(finish, BLOCKED_MS)
    child.on('message', receive).on('disconnect', finish)
    child.send('state', (error) => error && finish())
  })
}

async function start(t: Test) {
  const cluster = await joinCluster({ bind: '127.0.0.1:0' })
  const options = { store: memoryStore({ backups: 2 }), ring: { role: 'host' } }
  const victims = entities(cluster, 'victims', Victim, options)
  const faults: string[] = []
  // A process that runs out of memory may leave a core file in its working directory.
  const settings = { cwd: t.testdir(), execArgv: ['--max-old-space-size=64'] }
  const children = Array.from({ length: PROCESSES }, (_, index) => {
    const args = [String(index), cluster.self.endpoint]
    const child = fork(MEMBER, args, { ...settings, stdio: ['ignore', 'ignore', 'ignore', 'ipc'] })
    return child.on('message', ({ fault }: { fault?: string }) => fault && faults.push(fault))
  })
  const exits = children.map((child) => once(child, 'exit'))
  t.teardown(async () => {
    for (const child of children) child.kill('SIGKILL')
    await Promise.all([...exits, cluster.close()])
  })
  await Promise.all(children.map((child) => once(child, 'message')))
  const states = (): Promise<(State | undefined)[]> => Promise.all(children.map(stateOf))
  await until(async () => {
    await sleep(200)
    return (await states()).every((state) => state?.isStable && state.owners === PROCESSES)
  }, 60_000)
  await Promise.all(KEYS.map((key, index) => victims.get(key).set(index + 1)))
  const countDown = async (): Promise<number> => (await states()).filter((one) => !one).length
  const countLost = async (): Promise<number> => {
    const values = await Promise.all(KEYS.map((key) => victims.get(key).get().catch(String)))
    return values.filter((value, index) => value !== index + 1).length
  }
  return { victims, faults, states, countDown, countLost }
}

type Service = Awaited<ReturnType<typeof start>>

async function checkContainment(t: Test, service: Service, mistake: string): Promise<void> {
  const { victims, faults, states, countDown, countLost } = service
  const ports = (await states()).map((state) => state?.port)
  const triggers: Record<string, (key: string) => Promise<unknown>> = {
    call: (key) => victims.get(key).call(mistake),
    alarm: (key) => victims.get(key).remind(mistake),
    message: (key) => victims.get('sender').post(key, mistake),
    async socket(key) {
      const port = ports[Number(victims.ring.owner(key)?.member.id)]
      const socket = new WebSocket(`ws://127.0.0.1:${port}/${key}`).on('error', () => {})
      t.teardown(() => socket.terminate())
      await once(socket, 'open')
      socket.send(mistake)
    },
  }
  for (const [kind, trigger] of Object.entries(triggers)) {
    const key = `${kind} ${mistake}`.replaceAll(' ', '-')
    await t.resolves(trigger(key))
    const isReported = (): boolean => faults.some((one) => one.includes(`victims("${key}").`))
    await until(async () => isReported() || (await countDown()) > 0)
    t.ok(isReported(), `the fault in the ${kind} names the entity`)
    t.equal(await countDown(), 0, `no process is down after the ${kind}`)
  }
  t.equal(await countLost(), 0)
}

async function checkCrashLimit(t: Test, service: Service, mistake: string): Promise<void> {
  // The failure detector may need longer than the call's timeout for two blocked processes.
  const expected = mistake === 'loops' ? /two owners|timed out/ : /two owners/
  await t.rejects(service.victims.get('poison').call(mistake), expected)
  const lost = await service.countLost()
  const down = await service.countDown()
  t.ok(down === 1 || down === 2, `${down} processes are down`)
  t.equal(lost, 0, `${lost} of ${KEYS.length} entities are lost`)
}

t.setTimeout(300_000)

t.test('five processes host the entities', async (t) => {
  const service = await start(t)
  for (const mistake of ['a forgotten await', 'a late broadcast']) {
    await t.test(`${mistake} in any kind of turn ends no process`, (t) => {
      return checkContainment(t, service, mistake)
    })
  }
  await t.test('a call that exits takes down at most two processes and no data', (t) => {
    return checkCrashLimit(t, service, 'exits')
  })
})

for (const mistake of isSoak ? ['exhausts memory', 'loops'] : []) {
  t.test(`a call that ${mistake} takes down at most two processes and no data`, async (t) => {
    await checkCrashLimit(t, await start(t), mistake)
  })
}
