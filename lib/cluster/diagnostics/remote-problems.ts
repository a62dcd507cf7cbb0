import { attempt } from '../../base/attempt.js'
import { PROBLEMS_REPEAT_MS, PROBLEMS_TOPIC } from '../../base/status/problems-topic.js'
import type { Runtime } from '../../runtime/index.js'
import type { MemberRoster } from '../members/member-roster.js'
import type { Messenger } from '../messages/messenger.js'
import { type AdapterProblem, appendKeys, isAdapterStatus } from './adapter-reports.js'

/** A broadcast expires, because the one that withdraws its problems may be lost. */
const RETENTION_MS = 3 * PROBLEMS_REPEAT_MS

/** The problems that another member has detected in one ring. */
export interface RemoteReport {
  readonly name: string
  readonly problems: readonly AdapterProblem[]
  /** When the report arrived, on this member's clock. */
  readonly receivedAt: number
}

interface Entry extends RemoteReport {
  readonly from: string
  readonly instance: string | undefined
  /** The time of the broadcast on the sender's clock. Broadcasts can arrive out of order. */
  readonly at: number
}

interface RemoteProblemsDeps {
  readonly id: string
  readonly runtime: Pick<Runtime, 'now'>
  readonly roster: Pick<MemberRoster, 'get' | 'isLive'>
  readonly messenger: Pick<Messenger, 'handlers'>
}

/**
 * Collects the problems that other members have broadcast. Only the owner of an entity can detect
 * that the entity keeps failing, but an operator may read the status of any member.
 */
export class RemoteProblems {
  private readonly deps: RemoteProblemsDeps
  /** The latest broadcast of each member about each ring. */
  private readonly entries = new Map<string, Entry>()

  constructor(deps: RemoteProblemsDeps) {
    this.deps = deps
    deps.messenger.handlers.add(PROBLEMS_TOPIC, ({ from, body }) => this.receive(from, body))
  }

  /** Returns the reports of the processes that are still running. */
  list(): RemoteReport[] {
    const { roster, runtime } = this.deps
    for (const [key, { from, instance, receivedAt }] of this.entries) {
      const isRunning = roster.isLive(from) && roster.get(from)?.instance === instance
      if (!isRunning || receivedAt + RETENTION_MS <= runtime.now()) this.entries.delete(key)
    }
    return [...this.entries.values()]
  }

  private receive(from: string, body: Uint8Array): void {
    const { id, roster, runtime } = this.deps
    const report = attempt(() => parse(body))
    if (from === id || report === undefined) return
    // Nobody may ever read the status, so stale entries are also deleted here.
    this.list()
    const key = JSON.stringify([from, report.name])
    if (report.at < (this.entries.get(key)?.at ?? 0)) return
    const instance = roster.get(from)?.instance
    this.entries.set(key, { ...report, from, instance, receivedAt: runtime.now() })
  }
}

function parse(body: Uint8Array): Pick<Entry, 'name' | 'problems' | 'at'> | undefined {
  const { at, ...status } = JSON.parse(String(Buffer.from(body)))
  if (!isAdapterStatus(status) || !Number.isFinite(at)) return undefined
  return { name: status.name, problems: (status.problems ?? []).map(appendKeys), at }
}
