import { escapeXml } from './escape-xml.js'
import { cellsOf, type RunLog } from '../simulate/run-log.js'

/** A larger table would slow the browser down. */
const MAX_LINES = 10_000
const COLOURS = 4

/** Renders the output of the processes between the faults. The box starts at the end of the run. */
export function logTable({ entries, dropped }: RunLog): string {
  const shown = entries.filter(({ node }, at) => node < 0 || at >= entries.length - MAX_LINES)
  const rows = shown.map((entry) => {
    const look = entry.node < 0 ? 'event' : `n${entry.node % COLOURS}`
    const cells = cellsOf(entry).map((cell) => `<td>${escapeXml(cell)}</td>`)
    return `<tr class="${look}">${cells.join('')}</tr>`
  })
  const omitted = dropped + entries.length - shown.length
  const note = omitted > 0 ? `<p class="hint">Earlier lines omitted: ${omitted}</p>` : ''
  return `${note}<div class="log" tabindex="0"><table>${rows.join('')}</table></div>`
}
