import { formatNumber } from '../report.js'

const WIDTH = 640
const BAR_LEFT = 170
const MAX_BAR_WIDTH = 365
const FIRST_ROW_TOP = 70
const ROW_HEIGHT = 48
const INK = '#1f2328'
const MUTED = '#59636e'

const text = (x, y, content, fill, attributes = '') =>
  `<text x="${x}" y="${y}" fill="${fill}"${attributes}>${content}</text>`

/** Draws an SVG bar chart of the median crash detection time of each system in the `agents` benchmark. */
export function drawDetectionChart(systems) {
  const title = `Time until every survivor detects a killed process`
  const subtitle = `Median in a cluster of ${systems[0].nodes} processes on one machine. Only gyre encrypts. Lower is better.`
  const height = FIRST_ROW_TOP + systems.length * ROW_HEIGHT + 8
  const slowestMs = Math.max(...systems.map(({ killMedianMs }) => killMedianMs))
  const rows = systems.flatMap(({ label, kills, killMedianMs }, i) => {
    const top = FIRST_ROW_TOP + i * ROW_HEIGHT
    const width = Math.round((MAX_BAR_WIDTH * killMedianMs) / slowestMs)
    const fill = label === 'gyre' ? '#1f5fae' : '#8c959f'
    return [
      text(20, top + 14, label, INK, ' font-weight="600"'),
      text(20, top + 30, `${kills} trials`, MUTED, ' font-size="12"'),
      `<rect x="${BAR_LEFT}" y="${top + 2}" width="${width}" height="28" fill="${fill}"/>`,
      text(BAR_LEFT + width + 8, top + 21, `${formatNumber(killMedianMs)} ms`, INK),
    ]
  })
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${WIDTH}" height="${height}" viewBox="0 0 ${WIDTH} ${height}" font-family="system-ui, sans-serif" font-size="14" role="img">`,
    `<title>${title}</title>`,
    `<rect width="${WIDTH}" height="${height}" rx="8" fill="#fff"/>`,
    text(20, 28, title, INK, ' font-size="16" font-weight="600"'),
    text(20, 48, subtitle, MUTED),
    ...rows,
    `<path d="M${BAR_LEFT} ${FIRST_ROW_TOP - 4}V${height - 18}" stroke="${MUTED}"/>`,
    '</svg>\n',
  ].join('\n')
}
