import { parseJson } from '../../base/attempt.js'
import { hash32String } from '../../base/hash.js'
import { keepNewest } from '../../base/keep-newest.js'
import type { RingPeers } from '../../index.js'

const TOPIC = 'tasks.outcomes'
/** The number of different tasks that must fail in a row, because one task may have a bad input. */
const MIN_TASKS = 3
/** The limits of the names, and of the failed tasks that are remembered for each name. */
const [MAX_NAMES, MAX_TASKS] = [256, 64]
const SURVEY_MS = 5_000
/** How long a streak counts after its latest failure. It exceeds the longest pause of a failing runner. */
const RECENT_MS = 120_000

/** The failures of one name since its latest success. Times are on this member's monotonic clock. */
interface Streak {
  readonly since: number
  /** The digests of the first tasks that have failed. */
  readonly tasks: Set<number>
  /** The start and the end of the latest attempt. */
  latest: { readonly startedAt: number; readonly endedAt: number }
  surveyAt: number
  /** Since when other members are known to do better. */
  provenAt: number
}

interface Outcomes {
  succeededAt: number
  streak: Streak | undefined
  /** The digests of the latest tasks that have failed here. */
  readonly failed: Set<number>
}

/** The attempts that have run on this member, by the name of their task. */
export class TaskOutcomes extends Map<string, Outcomes> {
  add(
    { name, key, args }: { readonly name: string; readonly key: string; args: readonly string[] },
    status: string,
    startedAt: number,
    endedAt: number,
  ): void {
    if (!this.has(name)) {
      this.set(name, { succeededAt: -Infinity, streak: undefined, failed: new Set() })
      keepNewest(this, MAX_NAMES)
    }
    const outcomes = this.get(name) as Outcomes
    if (status === 'completed') {
      outcomes.succeededAt = endedAt
      outcomes.streak = undefined
    }
    if (status !== 'failed') return
    const task = hash32String([key, ...args.map((one) => one.slice(0, 100))].join(), 0)
    const latest = { startedAt, endedAt }
    const streak = { since: endedAt, tasks: new Set<number>(), surveyAt: 0, provenAt: Infinity }
    const { tasks } = Object.assign((outcomes.streak ??= { ...streak, latest }), { latest })
    if (tasks.size < MIN_TASKS) tasks.add(task)
    keepNewest(outcomes.failed.add(task), MAX_TASKS)
  }
}

/**
 * Decides whether this member is to blame for failing tasks. That needs all of the following evidence,
 * because an outage, a bad input and the repair of either also leave a member with a streak of failures:
 *
 * 1. Several different tasks have failed here in a row, and none of them has failed on another member.
 * 2. Another member has completed such a task since, and has not failed after that.
 * 3. An attempt that has started after this was known has failed here too.
 */
export class RunnerBlame {
  readonly close: () => void
  private readonly peers: RingPeers
  private readonly outcomes: TaskOutcomes

  constructor(peers: RingPeers, outcomes: TaskOutcomes) {
    this.peers = peers
    this.outcomes = outcomes
    this.close = peers.handle(TOPIC, (body) => {
      const { name, tasks, ageMs } = JSON.parse(String(Buffer.from(body)))
      const { succeededAt = -Infinity, streak, failed } = outcomes.get(name) ?? {}
      const isBetter = streak === undefined && peers.clock.now() - succeededAt <= ageMs
      const hasFailed = tasks.some((task: number) => failed?.has(task))
      return Buffer.from(JSON.stringify({ isBetter, hasFailed }))
    })
  }

  /** The name of a task that fails only on this member, if there is one. */
  get name(): string | undefined {
    return this.suspects().find(([, { latest, provenAt }]) => latest.startedAt > provenAt)?.[0]
  }

  /** Must be called about once per second. */
  tick(): void {
    for (const [name, streak] of this.suspects())
      if (this.peers.clock.now() >= streak.surveyAt) void this.survey(name, streak)
  }

  private suspects(): (readonly [name: string, streak: Streak])[] {
    if (this.outcomes.size === 0) return []
    const now = this.peers.clock.now()
    return [...this.outcomes].flatMap(([name, { streak }]) => {
      const isSuspect = streak?.tasks.size === MIN_TASKS && now - streak.latest.endedAt < RECENT_MS
      return isSuspect ? [[name, streak] as const] : []
    })
  }

  private async survey(name: string, streak: Streak): Promise<void> {
    const { clock } = this.peers
    streak.surveyAt = clock.now() + SURVEY_MS
    const request = { name, tasks: [...streak.tasks], ageMs: clock.now() - streak.since }
    const bodies = await this.peers.requestAll(TOPIC, Buffer.from(JSON.stringify(request)))
    const others = bodies.map((body) => Object(parseJson(String(Buffer.from(body)))))
    const isProven = others.some((one) => one.isBetter) && !others.some((one) => one.hasFailed)
    streak.provenAt = isProven ? Math.min(streak.provenAt, clock.now()) : Infinity
  }
}
