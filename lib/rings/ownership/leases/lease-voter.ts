import type { Ask, RunId } from '../model/messages.js'
import { NO_TERM } from '../model/term.js'
import type { VoterConfig } from '../voters/voter-config.js'
import type { OwnershipContext } from '../model/host.js'
import { LeaseGrantTable, highestOf } from './lease-grant-table.js'

interface LeaseVoterDeps extends Pick<OwnershipContext, 'claims' | 'clock' | 'host' | 'options'> {
  readonly voterConfig: VoterConfig
}

/** Responds to lease requests on behalf of a voter in `majority` mode. */
export class LeaseVoter {
  private readonly grants: LeaseGrantTable
  private readonly deps: LeaseVoterDeps
  /**
   * The last seen value of `VoterConfig.entries`, which changes whenever this member becomes a
   * voter again.
   */
  private entries = 0

  constructor(deps: LeaseVoterDeps, now: number) {
    this.deps = deps
    const { takeAfterMs } = deps.options
    const opensAt = now + takeAfterMs
    this.grants = new LeaseGrantTable({ slots: deps.claims.slots, takeAfterMs, opensAt })
  }

  /**
   * Responds to a lease request. If the requester has a different voter configuration, it is sent
   * this member's configuration instead.
   */
  answer(now: number, from: string, ask: Ask): void {
    const { voterConfig, clock, host } = this.deps
    if (ask.voters !== voterConfig.hash) return voterConfig.sendVoters(from, true)
    for (const { term } of ask.wants) clock.observe(term)
    if (voterConfig.entries !== this.entries) this.grants.forgetHolders()
    this.entries = voterConfig.entries
    const answer = this.grants.answer(now, ask, voterConfig.floor)
    const grant = { kind: 'grant', round: ask.round, ...answer } as const
    const wanted = ask.wants.map(({ term }) => term)
    if (!voterConfig.prepare(highestOf(NO_TERM, ...wanted)))
      return host.sendAfterPersist(from, grant)
    const digest = this.durableDigestOf(ask.asker)
    if (digest === undefined) return host.send(from, grant)
    if (digest === ask.renews) this.grants.renewAll(now, ask.asker)
    host.send(from, { ...grant, digest })
  }

  /**
   * Returns the digest of a process's leases. Returns undefined while one of their terms has not
   * been persisted, because a bulk renewal would then count as a grant of that term.
   */
  private durableDigestOf(holder: RunId): bigint | undefined {
    const holding = this.grants.holdingOf(holder)
    return holding && this.deps.voterConfig.prepare(holding.highestTerm)
      ? holding.digest
      : undefined
  }
}
