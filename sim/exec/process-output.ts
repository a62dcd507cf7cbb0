/** The limits apply to each node, so that a noisy node cannot displace the output of the others. */
export const MAX_LINES = 1_000
const MAX_LINE_LENGTH = 4_000

/** A line that a simulated process has written to its standard output or standard error. */
export interface OutputLine {
  readonly atMs: number
  readonly node: number
  /** Distinguishes the processes that have run on the node. */
  readonly pid: number
  readonly text: string
  readonly position: number
}

/** Retains the most recent output of each node, across restarts. */
export class ProcessOutput {
  /** The number of lines that have been discarded because of the limit. */
  dropped = 0
  /** The number of warnings by kind, including those whose lines have been discarded. */
  readonly warnings: Map<string, number> = new Map()
  private positions = 0
  private readonly byNode: OutputLine[][] = []

  /** The retained lines of all nodes, in the order in which they were printed. */
  get lines(): OutputLine[] {
    return this.byNode.flat().sort((a, b) => a.position - b.position)
  }

  of(node: number): readonly OutputLine[] {
    return this.byNode[node] ?? []
  }

  /** Returns an increasing number, by which a log sorts its own entries among the lines. */
  nextPosition(): number {
    return this.positions++
  }

  countWarning(kind: string): void {
    this.warnings.set(kind, (this.warnings.get(kind) ?? 0) + 1)
  }

  add(line: Omit<OutputLine, 'position'>): void {
    const lines = (this.byNode[line.node] ??= [])
    // A slice would keep the whole string in memory, so the text is copied.
    const text = Buffer.from(shortened(line.text)).toString()
    if (lines.push({ ...line, text, position: this.nextPosition() }) <= MAX_LINES) return
    lines.shift()
    this.dropped++
  }
}

export function shortened(text: string): string {
  return text.length > MAX_LINE_LENGTH ? `${text.slice(0, MAX_LINE_LENGTH - 1)}…` : text
}
