/** Formats a duration in a suitable unit, such as `12 s`, `12 min`, `3 h` or `2 d`. */
export function formatDuration(ms: number): string {
  const [unit, size] = DURATION_UNITS.find(([, length]) => ms >= 2 * length) ?? ['s', 1_000]
  return `${Math.round(ms / size)} ${unit}`
}

const DURATION_UNITS = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['min', 60_000],
] as const

/** Names are never shortened below this width. */
const MIN_NAME_WIDTH = 12
/**
 * Matches characters that occupy two terminal columns: emoji and Chinese, Japanese and Korean
 * scripts.
 */
const WIDE =
  /[\p{Emoji_Presentation}\p{Script=Han}\p{Script=Hangul}\p{Script=Hiragana}\p{Script=Katakana}]/u

/** Returns the number of terminal columns that a string occupies. */
export function widthOf(text: string): number {
  return [...text].reduce((sum, letter) => sum + (WIDE.test(letter) ? 2 : 1), 0)
}

/** Returns the longest prefix of a string that fits into `width` columns. */
export function truncateToWidth(text: string, width: number): string {
  let room = width
  const letters = [...text]
  const end = letters.findIndex((letter) => (room -= widthOf(letter)) < 0)
  return end < 0 ? text : letters.slice(0, end).join('')
}

/**
 * Shortens a name by removing characters from the middle. The end is preserved because Kubernetes
 * pod names often differ only in their suffix.
 */
function truncateMiddle(name: string, width: number): string {
  if (widthOf(name) <= width) return name
  const end = Math.floor((width - 1) / 2)
  const turned = [...name].toReversed().join('')
  const last = [...truncateToWidth(turned, end)].toReversed().join('')
  return `${truncateToWidth(name, width - 1 - end)}…${last}`
}

/** Returns the width of each column of a table. */
function columnWidths(rows: readonly (readonly string[])[]): number[] {
  return rows[0].map((_, column) => Math.max(...rows.map((row) => widthOf(row[column]))))
}

/**
 * Returns the width that a table needs if its first column is limited to `most` terminal columns.
 */
export function tableWidth(rows: readonly (readonly string[])[], most: number): number {
  const [names, ...others] = columnWidths(rows)
  return others.reduce((sum, one) => sum + one + 2, 2 + Math.min(most, names))
}

/**
 * Formats rows as an aligned table whose first row is the header. Names in the first column are
 * shortened so that each line fits into `width`. A width of 0 means that there is no limit.
 */
export function table(whole: readonly (readonly string[])[], width: number = 0): string[] {
  const room = width - tableWidth(whole, 0)
  const most = width === 0 ? Infinity : Math.max(MIN_NAME_WIDTH, room)
  const rows = whole.map(([name, ...rest]) => [truncateMiddle(name, most), ...rest])
  const widths = columnWidths(rows)
  return rows.map((row) => {
    const cells = row.map((cell, column) => cell + ' '.repeat(widths[column] - widthOf(cell)))
    return `  ${cells.join('  ')}`.trimEnd()
  })
}

/** Wraps a line at word boundaries so that it fits the terminal's width. `indent` precedes the later lines. */
export function wrapText(text: string, columns: number, indent: string = '  '): string[] {
  const lines = ['']
  for (const word of text.split(' ')) {
    const line = lines.at(-1) as string
    const longer = line === '' ? word : `${line} ${word}`
    if (columns === 0 || line.trim() === '' || widthOf(longer) <= columns)
      lines.splice(-1, 1, longer)
    else lines.push(indent + word)
  }
  return lines
}
