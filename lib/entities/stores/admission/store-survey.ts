import type { GyreError } from '../../../base/error.js'
import type { Member, RingPeers } from '../../../index.js'
import { requestEmptyListing } from '../memory/key-lister.js'
import { requestDescription } from '../store-check.js'
import { type StoreKind, kindOfDatabase } from './store-kinds.js'

const REQUEST_OPTIONS = { timeoutMs: 2_000 }
const RETRY_MS = 1_000

/** `absent` means that the member has no store for the type, or is too old to describe it. */
type Finding = StoreKind | 'pending' | 'silent' | 'absent'

interface Inquiry {
  readonly instance: string | undefined
  finding: Finding
  repeatsAt: number
}

/** Requests the kind of store from members that announce none, such as those of earlier releases. */
export class StoreSurvey {
  private readonly peers: RingPeers
  private readonly responded: () => void
  private readonly inquiries = new Map<string, Inquiry>()

  constructor(peers: RingPeers, responded: () => void) {
    this.peers = peers
    this.responded = responded
  }

  /** Returns the latest finding about a member, and renews it in the background if it is old. */
  find({ id, instance }: Member): Finding {
    let inquiry = this.inquiries.get(id)
    if (inquiry === undefined || inquiry.instance !== instance) {
      for (const known of this.inquiries.keys()) {
        if (this.peers.live(known) === undefined) this.inquiries.delete(known)
      }
      this.inquiries.set(id, (inquiry = { instance, finding: 'pending', repeatsAt: -Infinity }))
    }
    if (this.peers.clock.now() >= inquiry.repeatsAt) void this.renew(id, inquiry)
    return inquiry.finding
  }

  private async renew(id: string, inquiry: Inquiry): Promise<void> {
    const before = inquiry.finding
    inquiry.repeatsAt = Infinity
    const finding = await this.request(id)
    if (finding !== 'silent' || before === 'pending') inquiry.finding = finding
    inquiry.repeatsAt = this.peers.clock.now() + RETRY_MS
    if (inquiry.finding !== before) this.responded()
  }

  /** A wrapped memory store can have any description, but only a memory store responds to a listing. */
  private async request(id: string): Promise<Finding> {
    const failed = ({ code }: GyreError): Finding => (code === 'NO_HANDLER' ? 'absent' : 'silent')
    const [memory, database] = await Promise.all([
      requestEmptyListing(this.peers, id, REQUEST_OPTIONS).then((): Finding => 'memory', failed),
      requestDescription(this.peers, id, REQUEST_OPTIONS).then(kindOfDatabase, failed),
    ])
    return memory === 'absent' ? database : memory
  }
}
