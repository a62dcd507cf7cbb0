import { GyreError } from '../../base/error.js'
import { type Endpoint, type SwimNode, parseEndpoint } from '../../core/index.js'
import { type Notifier, Once, type Runtime } from '../../runtime/index.js'
import type { Member } from '../members/member.js'
import type { Roster } from '../members/roster.js'
import type { Messenger } from '../messages/messenger.js'
import type { Spreader } from '../spreading/spreader.js'

/** Topics of the calls that ask a member for its origin, and of the broadcast that tells of a merger. */
const ORIGIN = 'origin'
const MERGED = 'gyre:merged'
/** The time that members of two clusters get to hear of each other before one is asked. */
const SETTLE_MS = 3_000
/** Members that are asked where none has the address of the seed, as behind a load balancer. */
const ASKED = 3
/** A process that has run for longer, or a member that was first seen longer ago, is no newcomer. */
const OLD_SECONDS = 30

/** Answer of a member that is asked for its origin. */
interface Origin {
  /** The number that the founder of its cluster drew. */
  readonly genesis: number
  /** Live members that it had before. */
  readonly members: number
  /** Whether it has just met members that have run for long, beside the one that asks. */
  readonly hasMerged: boolean
}

interface EncountersParts {
  readonly id: string
  readonly node: Pick<SwimNode, 'genesis'>
  readonly driver: { readonly foreignSeeds: Set<Endpoint> }
  readonly runtime: Runtime
  readonly roster: Roster
  readonly messenger: Messenger
  readonly spreader: Pick<Spreader, 'broadcast'>
  readonly notifier: Notifier
}

/**
 * Notices when a seed has made one cluster of two that have the same name, which nobody may have wanted.
 *
 *     a seed has answered ─► its member is asked: another founder, and it has just met old members?
 *                         ─► broadcast to both sides ─► each member reports it
 *
 * Another founder alone means nothing: members that start together may each found a cluster before they meet.
 */
export class Encounters {
  private readonly parts: EncountersParts
  private readonly seeds = new Set<Endpoint>()
  private readonly looking: Once
  private toldAt = -Infinity

  constructor(parts: EncountersParts) {
    this.parts = parts
    this.looking = new Once({ runtime: parts.runtime, job: () => this.look() })
    const { handlers } = parts.messenger
    handlers.addInternal(ORIGIN, (_body, from) => Buffer.from(JSON.stringify(this.originFor(from))))
    handlers.add(MERGED, ({ body, from }) => this.report(from, String(body).split(' ')))
  }

  /** Called after a sync with a seed. An ordinary join sends no request, because the seed may be overloaded. */
  note(seed: Endpoint): void {
    if (!this.parts.driver.foreignSeeds.delete(seed)) return
    this.seeds.add(seed)
    this.looking.after(SETTLE_MS)
  }

  stop(): void {
    this.looking.stop()
  }

  private async look(): Promise<void> {
    const seeds = [...this.seeds]
    this.seeds.clear()
    await Promise.all(seeds.map((seed) => this.ask(seed)))
  }

  /** Asks the member behind a seed for its origin. */
  private async ask(seed: Endpoint): Promise<void> {
    const { roster, messenger, node, spreader } = this.parts
    const found = roster.live().filter(({ endpoint, isSelf }) => endpoint === seed && !isSelf)
    const asked = found.length > 0 ? found.map(({ id }) => id) : roster.sample(ASKED)
    for (const id of asked) {
      // Members of the first release do not know the question.
      const answer = messenger.callInternal(id, ORIGIN, Buffer.of())
      const read = answer.then((bytes) => Object(JSON.parse(String(bytes))) as Partial<Origin>)
      const { genesis, members, hasMerged } = await read.catch((): Partial<Origin> => ({}))
      if (!hasMerged || genesis === node.genesis) continue
      void spreader.broadcast(MERGED, Buffer.from(`${seed} ${members}`), false)
      return
    }
  }

  private originFor(asker: string): Origin {
    const { runtime, roster, node } = this.parts
    const oldest = runtime.epochSeconds() - OLD_SECONDS
    const strangers = this.newcomers.filter(({ id, incarnation }) => {
      return id !== asker && incarnation < oldest
    })
    const members = roster.live().length - this.newcomers.length
    return { genesis: node.genesis, members, hasMerged: !this.isYoung && strangers.length > 0 }
  }

  /** Whether we have just started ourselves. */
  private get isYoung(): boolean {
    return this.isNew(this.parts.id)
  }

  /** Live members that we have not known for long. */
  private get newcomers(): Member[] {
    return this.parts.roster.live().filter(({ id }) => this.isNew(id))
  }

  private isNew(id: string): boolean {
    const { roster, runtime } = this.parts
    return roster.seen(id).metAt > runtime.now() - 1_000 * OLD_SECONDS
  }

  /** Reports that the seed of a member has led to another cluster. Several members may notice it. */
  private report(by: string, [seed, members]: readonly string[]): void {
    const now = this.parts.runtime.now()
    if (now < this.toldAt + 1_000 * OLD_SECONDS) return
    this.toldAt = now
    // Who has just started has met all others a moment ago.
    const count = this.isYoung ? Number(members) : this.newcomers.length
    const met = `another cluster of this name was met through seed ${parseEndpoint(seed)}: ${count} members`
    const advice = `${by} has that seed; docs/operations.md says how to part them`
    this.parts.notifier.fault(new GyreError('CLUSTERS_MERGED', `${met} (${advice})`))
  }
}
