import { styleText } from 'node:util'
import type { Terminal } from '../../terminal/index.js'

/** A row of the live table. */
export interface Row {
  readonly id: string
  readonly pid: number
  readonly state: 'starting' | 'alive' | 'suspect' | 'faulty' | 'left'
  readonly live: number
  readonly slots: number
  readonly done: number
}

const COLOURS = {
  starting: 'gray',
  alive: 'green',
  suspect: 'yellow',
  faulty: 'red',
  left: 'blue',
} as const

const BAR_WIDTH = 24

/**
 * Displays the demo's progress, as a live table on a terminal or as plain lines when output is
 * redirected.
 */
export class DemoDisplay {
  private readonly terminal: Terminal
  private readonly messages: string[] = []
  private readonly isJson: boolean

  /** If `isJson` is true, progress messages go to stderr so that stdout contains only JSON. */
  constructor(terminal: Terminal, isJson: boolean) {
    this.terminal = terminal
    this.isJson = isJson
  }

  /** Displays a progress message. */
  log(line: string): void {
    this.messages.push(line)
    if (this.isJson) this.terminal.err(line)
    else if (this.terminal.columns === 0) this.terminal.out(line)
  }

  draw(rows: readonly Row[], slots: number): void {
    if (this.terminal.columns === 0 || this.isJson) return
    const head =
      '  member     pid      state     sees  slots' + ' '.repeat(BAR_WIDTH + 3) + 'work done'
    const table = rows.map((row) => this.row(row, slots))
    const lines = ['', styleText('bold', head), ...table, '', ...this.messages, '']
    this.terminal.redraw(lines.map((line) => truncate(line, this.terminal.columns)))
  }

  private row(row: Row, slots: number): string {
    const filled = Math.min(BAR_WIDTH, Math.round((row.slots / slots) * BAR_WIDTH * 4))
    const bar = '█'.repeat(filled) + '·'.repeat(BAR_WIDTH - filled)
    const state = styleText(COLOURS[row.state], row.state.padEnd(9))
    const left = `  ${row.id.padEnd(10)} ${String(row.pid).padEnd(8)} ${state}`
    const right = `${String(row.live).padStart(5)} ${String(row.slots).padStart(6)}  ${bar}`
    return `${left}${right} ${String(row.done).padStart(10)}`
  }
}

const ESCAPE = new RegExp('(\u001b\\[[0-9;]*m)')

/**
 * Truncates a line to `width` characters. Colour escape sequences are preserved and do not count
 * towards the width.
 */
export function truncate(line: string, width: number): string {
  let left = width
  const parts = line.split(ESCAPE)
  const kept = parts.map((part) => {
    if (part.startsWith('\u001b')) return part
    const shown = [...part].slice(0, left)
    left -= shown.length
    return shown.join('')
  })
  return kept.join('')
}
