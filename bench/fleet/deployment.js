// Imitates a Kubernetes Deployment in the simulator. Every pod has a new id and a new address.

const ZONES = 3
const PODS_PER_MACHINE = 4
const SEEDS = 3
const KEY = Buffer.alloc(32, 7).toString('base64')
/** The time within which all pods of a cold start begin to join. */
const START_MS = 2_000
/** A replacement takes between one and two times this long to boot. */
const BOOT_MS = 2_000
/** The longest delay of a SIGTERM, and the time until the SIGKILL that follows it. */
const SIGNAL_MS = 300
const GRACE_MS = 30_000
const PROBE_MS = 200
const MAX_ROLLOUT_MS = 300_000

const range = (count) => Array.from({ length: count }, (_, at) => at)
const randomText = (length) =>
  range(length)
    .map(() => Math.floor(36 * Math.random()).toString(36))
    .join('')

/** Returns up to `count` of the values, in random order. */
function sample(values, count) {
  const rest = [...values]
  const take = () => rest.splice(Math.floor(Math.random() * rest.length), 1)[0]
  return range(Math.min(count, values.length)).map(take)
}

export class Deployment {
  /** Every pod that has ever started. The index of a pod is the index of its node. */
  pods = []

  /** `service` has the methods `open`, `serve`, `drain` and `exited`, which each take a pod. */
  constructor(world, size, service) {
    Object.assign(this, { world, size, service })
    const machines = ZONES * Math.ceil(size / ZONES / PODS_PER_MACHINE)
    this.machines = range(machines).map((at) => ({
      host: `ip-10-0-${at}-17.ec2.internal`,
      zone: `us-east-1${'abc'[at % ZONES]}`,
    }))
  }

  /** The pods that have neither exited nor received SIGTERM. */
  get running() {
    return this.pods.filter(({ phase }) => phase === 'starting' || phase === 'ready')
  }

  async coldStart() {
    const revision = randomText(10)
    const startLater = () => this.sleepUpTo(START_MS).then(() => this.startPod(revision))
    await Promise.all(range(this.size).map(startLater))
  }

  /** Replaces all pods with the default strategy, whose `maxSurge` and `maxUnavailable` are 25%. */
  async rollOut() {
    const { world, size } = this
    const [maxPods, minReady] = [size + Math.ceil(size / 4), size - Math.floor(size / 4)]
    const revision = randomText(10)
    const old = sample(this.running, Infinity)
    const [starts, stops] = [[], []]
    let ready = 0
    const replace = async () => {
      await world.sleep(BOOT_MS * (1 + Math.random()))
      await this.startPod(revision)
      ready++
    }
    const reconcile = () => {
      while (old.length > 0 && old.length + ready > minReady) stops.push(this.stopPod(old.pop()))
      while (starts.length < size && old.length + starts.length < maxPods) starts.push(replace())
      return ready === size && old.length === 0
    }
    await world.until(reconcile, MAX_ROLLOUT_MS)
    await Promise.all(stops)
  }

  /** Crashes all machines of one zone, so that they stop responding and close no connection. */
  loseZone() {
    const { zone } = this.machines[1]
    for (const pod of this.running) if (pod.machine.zone === zone) this.end(pod, 'crash')
  }

  /** Starts a pod on the emptiest machine, and resolves when the pod is ready. */
  async startPod(revision) {
    const { world, running, service } = this
    const podsByMachine = Map.groupBy(running, ({ machine }) => machine)
    const podsOn = (machine) => podsByMachine.get(machine)?.length ?? 0
    const fewest = Math.min(...this.machines.map(podsOn))
    const [machine] = sample(
      this.machines.filter((one) => podsOn(one) === fewest),
      1,
    )
    const index = this.pods.length
    const id = `shop-api-${revision}-${randomText(5)}`
    const pod = { id, index, machine, node: world.node(index), phase: 'starting' }
    this.pods.push(pod)
    const peers = index < SEEDS ? range(SEEDS) : sample(running, SEEDS).map((peer) => peer.index)
    const seeds = peers.map((peer) => world.node(peer).endpoint)
    const logger = { debug() {}, info() {}, warn() {}, error() {} }
    pod.cluster = await world.join(index, { id, seeds, keys: KEY, logger, ...machine })
    pod.node.run(() => service.open(pod))
    while (!pod.node.run(() => pod.cluster.readiness().ready)) await world.sleep(PROBE_MS)
    pod.phase = 'ready'
    pod.node.run(() => service.serve(pod))
  }

  async stopPod(pod) {
    await this.sleepUpTo(SIGNAL_MS)
    pod.phase = 'terminating'
    const exit = pod.node.run(() => this.service.drain(pod).then(() => pod.cluster.leave()))
    await Promise.race([exit, this.world.sleep(GRACE_MS)])
    this.end(pod, 'kill')
  }

  end(pod, how) {
    pod.phase = how === 'crash' ? 'crashed' : 'exited'
    this.world[how](pod.index)
    this.service.exited(pod)
    pod.cluster = undefined
  }

  sleepUpTo(ms) {
    return this.world.sleep(ms * Math.random())
  }
}
