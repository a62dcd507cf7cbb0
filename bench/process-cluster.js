import { sleep, waitUntil } from './report.js'

/** Time after which the failure detector is certain to be monitoring a new member. */
const SETTLE_MS = 500

const kill = ({ child }) => child.kill('SIGKILL')

/** A cluster of child processes that measures how quickly the removal of a member is detected. */
export class ProcessCluster {
  members = []
  /** The removed members and the times of their removal, by member id. */
  #removed = new Map()
  #startMember

  /** `startMember(id, seed)` must start a `MemberProcess` that joins the cluster through `seed`. */
  constructor(startMember) {
    this.#startMember = startMember
  }

  /**
   * Starts processes `pauseMs` apart until the cluster has `count` members. Resolves with the time in
   * milliseconds from the start of the last process until every member sees all other members.
   */
  async growTo(count, pauseMs = 0, timeoutMs = 120_000) {
    const { members } = this
    let dueAt = performance.now()
    while (members.length < count) {
      const id = `agent-${members.length + this.#removed.size + 1}`
      members.push(this.#startMember(id, members[0]?.endpoint))
      await waitUntil(() => members[0].endpoint !== undefined)
      // Starting a process takes time on a busy machine, so the pause is measured between starts.
      dueAt += pauseMs
      if (pauseMs > 0 && members.length < count) await sleep(Math.max(0, dueAt - performance.now()))
    }
    const startedAt = performance.now()
    const ids = members.map(({ id }) => id)
    const hasConverged = () => members.every((member) => member.seesAlive(ids))
    await waitUntil(hasConverged, timeoutMs)
    if (!hasConverged()) throw new Error(`${count} members did not form a cluster in time`)
    return performance.now() - startedAt
  }

  /**
   * Calls `remove` on random members, but never on the first member, which is the seed. Resolves
   * with the time it takes all survivors to report the given state for every removed member.
   * Resolves with Infinity if a report is still missing after a minute.
   */
  async #removeMembers(count, remove, state) {
    const { members } = this
    const pick = () => members.splice(1 + Math.floor(Math.random() * (members.length - 1)), 1)[0]
    const victims = Array.from({ length: count }, pick)
    const removedAt = performance.timeOrigin + performance.now()
    for (const member of victims) {
      this.#removed.set(member.id, { member, removedAt })
      remove(member)
    }
    const hasDetected = (member) => victims.every(({ id }) => member.states.get(id) === state)
    await waitUntil(() => members.every(hasDetected), 60_000)
    for (const victim of victims) kill(victim)
    await Promise.all(victims.map(({ exited }) => exited))
    const detectedAt = ({ events }, { id }) => {
      return events.find((event) => event.member === id && event.state === state)?.t ?? Infinity
    }
    const times = members.flatMap((member) => victims.map((victim) => detectedAt(member, victim)))
    return Math.max(...times) - removedAt
  }

  /**
   * Removes and replaces `count` members in each round. Resolves with the detection time of each
   * round in milliseconds. `onReplaced` receives the round's last new member once all members see it.
   */
  async measureDetection({
    rounds,
    count = 1,
    remove = kill,
    state = 'faulty',
    restMs = SETTLE_MS,
    onReplaced,
  }) {
    const size = this.members.length
    const times = []
    while (times.length < rounds) {
      await sleep(restMs)
      times.push(await this.#removeMembers(count, remove, state))
      await this.growTo(size)
      onReplaced?.(this.members.at(-1))
    }
    return times
  }

  /** Number of times that a running member has declared another running member faulty. */
  get falseFaulty() {
    const wasRunning = (id, at) => at < (this.#removed.get(id)?.removedAt ?? Infinity) - 1
    const all = [...this.members, ...[...this.#removed.values()].map(({ member }) => member)]
    return all.flatMap(({ id, events }) => {
      return events.filter(
        ({ state, member, t }) => state === 'faulty' && wasRunning(id, t) && wasRunning(member, t),
      )
    }).length
  }

  async stop() {
    for (const member of this.members) kill(member)
    await Promise.all(this.members.map(({ exited }) => exited))
  }
}
