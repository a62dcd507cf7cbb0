/** A span of time as people say it: `12 s`, `12 min`, `3 h`, `2 d`. */
export function formatDuration(ms: number): string {
  const [unit, size] = DURATION_UNITS.find(([, length]) => ms >= 2 * length) ?? ['s', 1_000]
  return `${Math.round(ms / size)} ${unit}`
}

const DURATION_UNITS = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['min', 60_000],
] as const

/** Least width to which names are cut. */
const MIN_NAME_WIDTH = 12
/** Letters that take two columns of a terminal: emoji, and those of China, Japan and Korea. */
const WIDE =
  /[\p{Emoji_Presentation}\p{Script=Han}\p{Script=Hangul}\p{Script=Hiragana}\p{Script=Katakana}]/u

/** Columns of a terminal that a text takes. */
export function widthOf(text: string): number {
  return [...text].reduce((sum, letter) => sum + (WIDE.test(letter) ? 2 : 1), 0)
}

/** The beginning of a text, as far as it fits into `width` columns. */
export function truncateToWidth(text: string, width: number): string {
  let room = width
  const letters = [...text]
  const end = letters.findIndex((letter) => (room -= widthOf(letter)) < 0)
  return end < 0 ? text : letters.slice(0, end).join('')
}

/** Leaves out the middle of a name that is too long: the ends tell names of pods apart. */
function truncateMiddle(name: string, width: number): string {
  if (widthOf(name) <= width) return name
  const end = Math.floor((width - 1) / 2)
  const turned = [...name].toReversed().join('')
  const last = [...truncateToWidth(turned, end)].toReversed().join('')
  return `${truncateToWidth(name, width - 1 - end)}…${last}`
}

/** Widths of the columns of a table. */
function columnWidths(rows: readonly (readonly string[])[]): number[] {
  return rows[0].map((_, column) => Math.max(...rows.map((row) => widthOf(row[column]))))
}

/** The width that a table needs, if names in its first column are cut to `most`. */
export function tableWidth(rows: readonly (readonly string[])[], most: number): number {
  const [names, ...others] = columnWidths(rows)
  return others.reduce((sum, one) => sum + one + 2, 2 + Math.min(most, names))
}

/**
 * Rows with columns under each other; the first one is the head. Names in the first column are cut so that
 * lines fit into `width`; 0: into any.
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
