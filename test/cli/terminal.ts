import type { Terminal } from '../../lib/terminal/index.js'

/** A terminal that records its output. */
export class FakeTerminal implements Terminal {
  readonly lines: string[] = []
  readonly errors: string[] = []
  readonly screens: string[][] = []
  readonly columns: number
  readonly rows: number
  readonly hasColours = false
  /** Simulates a key press. It is defined only while a command is reading keys. */
  press: ((key: string) => void) | undefined
  private readonly controller = new AbortController()
  readonly interrupted: AbortSignal = this.controller.signal

  constructor(columns = 0, rows = 0) {
    this.columns = columns
    this.rows = rows
  }

  keys(pressed: (key: string) => void): () => void {
    this.press = pressed
    return () => (this.press = undefined)
  }

  out(line: string): void {
    this.lines.push(line)
  }

  err(line: string): void {
    this.errors.push(line)
  }

  redraw(lines: readonly string[]): void {
    this.screens.push([...lines])
  }

  /** Simulates Ctrl-C. */
  interrupt(): void {
    this.controller.abort()
  }

  /** Parses the output as JSON lines, and returns those with the given event name. */
  events(event: string): Record<string, unknown>[] {
    const all = this.lines.map((line) => JSON.parse(line) as Record<string, unknown>)
    return all.filter((one) => one.event === event)
  }
}
