import { printable } from '../base/printable.js'

/** An event that the agent reports as one line of output. */
export interface AgentEvent {
  readonly event:
    | 'ready'
    | 'observed'
    | 'serving'
    | 'member'
    | 'ring'
    | 'action'
    | 'keys'
    | 'alone'
    | 'superseded'
    | 'fault'
    | 'left'
  readonly [detail: string]: unknown
}

/**
 * Slot moves within this period are logged as one line, because a single failover moves slots in
 * many steps.
 */
const MERGE_WINDOW_MS = 1_000

/** The agent's human-readable log. It merges bursts of slot moves into one line per ring. */
export class AgentLog {
  private readonly print: (event: AgentEvent) => void
  /** Slot moves that have not been printed yet, by ring. */
  private readonly moves = new Map<unknown, AgentEvent>()
  private timer: NodeJS.Timeout | undefined

  constructor(print: (event: AgentEvent) => void) {
    this.print = print
  }

  add(event: AgentEvent): void {
    if (event.event === 'ring') this.merge(event)
    else {
      if (event.event === 'left') this.end()
      this.print(event)
    }
  }

  /** Prints any pending slot moves. */
  end(): void {
    clearTimeout(this.timer)
    this.timer = undefined
    for (const event of this.moves.values()) this.print(event)
    this.moves.clear()
  }

  private merge(event: AgentEvent): void {
    const before = this.moves.get(event.ring)
    const sum = (of: 'gained' | 'lost'): number => Number(before?.[of] ?? 0) + Number(event[of])
    this.moves.set(event.ring, { ...event, gained: sum('gained'), lost: sum('lost') })
    this.timer ??= setTimeout(() => this.end(), MERGE_WINDOW_MS)
  }
}

/** Formats an event as a human-readable log line. */
export function formatLine(id: string, event: AgentEvent): string {
  return printable(`${new Date().toISOString()} ${id} ${describeEvent(event)}`)
}

function describeEvent(event: AgentEvent): string {
  switch (event.event) {
    case 'ready':
      return `is ready at ${event.endpoint}, live members: ${event.members}`
    case 'observed':
      return `serves the status page at ${event.url}`
    case 'serving':
      return `accepts requests for the service at ${event.endpoint}`
    case 'member':
      return `sees ${event.member} as ${event.state} (was ${event.was})`
    case 'ring':
      return `owns ${event.owned} slots of ring "${event.ring}" (+${event.gained} −${event.lost})`
    case 'action':
      return `ran an admin action requested by ${event.from}: ${`${event.action} ${event.of}`.trim()}`
    case 'keys':
      return `changed its encryption keys: ${event.op} ${event.key}`
    case 'alone':
      return 'is isolated because no other member is responding'
    case 'superseded':
      return `is shutting down because the process at ${event.by} has taken over its id`
    case 'fault':
      return `reported an error: ${event.message}`
    default:
      return 'has left the cluster'
  }
}
