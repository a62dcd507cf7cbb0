import { readFileSync } from 'node:fs'
import { failuresOf, formatFinding } from '../runs/failures.js'
import type { Outcome } from '../runs/outcome.js'
import { escapeXml } from './escape-xml.js'
import { STYLE } from './style.js'
import { plainText } from '../simulate/plain-text.js'

/** Maximum number of findings listed for each failed check. */
const MAX_FINDINGS_SHOWN = 10

/**
 * The content of a report page. `title` is plain text and is escaped. The other fields are inserted
 * without escaping.
 */
export interface PageContent {
  readonly title: string
  /** The CSS class of the heading: `pass`, or the kind of failure. */
  readonly look: string
  readonly body: string
  readonly styles?: string
  readonly scripts?: readonly string[]
}

/** Renders a self-contained HTML page with inline styles and scripts. */
export function pageOf({ title, look, body, styles = '', scripts = [] }: PageContent): string {
  return [
    '<!doctype html><html lang="en"><head><meta charset="utf-8">',
    '<meta name="viewport" content="width=device-width, initial-scale=1">',
    `<title>${escapeXml(title)}</title><style>${styles}${STYLE}</style></head><body>`,
    `<header><h1 class="${look}">${escapeXml(title)}</h1></header>`,
    `<main>${body}</main>`,
    ...scripts,
    `<script type="module">${scriptOf('copy.js')}</script></body></html>\n`,
  ].join('\n')
}

/** Reads a browser script from the `page` folder, for inlining. */
export function scriptOf(file: string): string {
  return readFileSync(new URL(file, new URL('./page/', import.meta.url)), 'utf8')
}

/** Renders a shell command with a button that copies it. */
export function commandOf(command: string): string {
  return `<pre tabindex="0">${escapeXml(command)}</pre><button data-copy type="button">copy</button>`
}

/**
 * Renders each failed check as the violated rule and a list of violations. If the page has a
 * timeline, each violation has a link that zooms to the time when it occurred.
 */
export function failedChecks(
  violations: Outcome['violations'],
  timelineId: string | undefined,
): string {
  return failuresOf(violations)
    .map(({ check, rule, found }) => {
      const items = found.slice(0, MAX_FINDINGS_SHOWN).map((one) => {
        const look =
          timelineId === undefined
            ? ''
            : `<a href="#${timelineId}" data-at="${one.first.atMs / 1_000}">show on timeline</a>`
        return `<li>${escapeXml(plainText(formatFinding(one)))} ${look}</li>`
      })
      const more = found.length - MAX_FINDINGS_SHOWN
      const rest = more > 0 ? `<li>and ${more} more</li>` : ''
      return `<p><b>${escapeXml(check)}</b>: ${escapeXml(rule)}</p><ul>${items.join('')}${rest}</ul>`
    })
    .join('')
}
