// Draws docs/detection-tradeoff.svg, which plots the time to detect a hung process against the
// longest pause that is tolerated. The input is the output of `npm run sim -- run detection-tradeoff
// --json`. If no file is given, this script runs that experiment.
//
//     node bench/pages/tradeoff-picture.js [RESULT.json]
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { buildChecked, simCommandOf } from '../../build/checked.js'

const [file] = process.argv.slice(2)
const run = async () =>
  execFileSync('node', [
    ...simCommandOf(await buildChecked()),
    'run',
    'detection-tradeoff',
    '--json',
  ])
const { rows, parameters } = JSON.parse(file ? readFileSync(file, 'utf8') : String(await run()))
const WIDTH = 640
const HEIGHT = 380
const LEFT = 60
const BOTTOM = 330
const COLOURS = { 8: '#1f6fb2', 32: '#b2571f' }

const points = new Map()
for (const { what, measured } of rows) {
  const [, n, name, metric] =
    /^(\d+) nodes, (.+?): (median time until all members detect a hang|longest pause tolerated) \(s\)$/.exec(
      what,
    ) ?? []
  if (n === undefined) continue
  const key = `${n} ${name}`
  const point = points.get(key) ?? { n: Number(n), name }
  point[metric.endsWith('hang') ? 'seconds' : 'pause'] = Number(measured)
  points.set(key, point)
}
const x = (pause) => LEFT + (pause / 4.5) * (WIDTH - LEFT - 30)
const y = (seconds) => BOTTOM - (seconds / 10) * (BOTTOM - 40)
const text = (left, top, content, extra = '') =>
  `<text x="${left}" y="${top}" ${extra}>${content}</text>`
const elements = [`<rect width="${WIDTH}" height="${HEIGHT}" rx="8" fill="#fff"/>`]
for (let s = 0; s <= 8; s += 2) {
  elements.push(`<line class="grid" x1="${LEFT}" x2="${WIDTH - 30}" y1="${y(s)}" y2="${y(s)}"/>`)
  elements.push(text(LEFT - 8, y(s) + 4, `${s} s`, 'text-anchor="end"'))
}
for (let s = 0; s <= 4; s++)
  elements.push(text(x(s), BOTTOM + 18, `${s} s`, 'text-anchor="middle"'))
for (const n of [8, 32]) {
  const series = [...points.values()].filter((point) => point.n === n)
  const lan = series.filter(({ name }) => name.startsWith('lan'))
  const path = lan.toSorted((a, b) => a.seconds - b.seconds)
  const line = path.map((point) => `${x(point.pause)},${y(point.seconds)}`).join(' ')
  elements.push(`<polyline fill="none" stroke="${COLOURS[n]}" points="${line}"/>`)
  for (const { name, pause, seconds } of series) {
    const multiplier = name === 'lan' ? '4' : name.replace('lan × ', '')
    const isMemberlist = name.startsWith('memberlist')
    const shape = isMemberlist
      ? `<rect x="${x(pause) - 5}" y="${y(seconds) - 5}" width="10" height="10"`
      : `<circle cx="${x(pause)}" cy="${y(seconds)}" r="${name === 'lan' ? 6 : 4}"`
    elements.push(`${shape} fill="${COLOURS[n]}"/>`)
    const label = isMemberlist ? 'memberlist defaults' : multiplier
    // Label the two series on opposite sides, because some of their points almost coincide.
    const isBelow = n === 8 && !isMemberlist
    const style = `style="fill:${COLOURS[n]}" text-anchor="${isBelow ? 'start' : 'end'}"`
    const [dx, dy] = isBelow ? [6, 15] : [pause === 0 ? 4 : -8, -7]
    elements.push(text(x(pause) + dx, y(seconds) + dy, label, style))
  }
  elements.push(text(LEFT + 14, n === 8 ? 40 : 58, `${n} members`, `style="fill:${COLOURS[n]}"`))
}
elements.push(
  text(
    LEFT + 100,
    40,
    `Each point is the median of ${parameters.crashes} trials and is labelled with its suspicionMult.`,
  ),
)
const deaths = rows.filter(({ what }) => what.includes('false positives at 30'))
const falseDeaths = deaths.reduce((sum, { measured }) => sum + Number(measured), 0)
elements.push(
  text(LEFT + 100, 58, `False verdicts at 30 % packet loss, over all settings: ${falseDeaths}`),
)
elements.push(
  text(
    (LEFT + WIDTH) / 2,
    BOTTOM + 40,
    'Longest pause without a false verdict',
    'text-anchor="middle"',
  ),
)
elements.push(
  text(
    -185,
    20,
    'Time until every member detects a hang',
    'text-anchor="middle" transform="rotate(-90)"',
  ),
)
const style = 'text{font:12px system-ui,sans-serif;fill:#1f2328}.grid{stroke:#d1d9e0}'
writeFileSync(
  'docs/detection-tradeoff.svg',
  `<svg xmlns="http://www.w3.org/2000/svg" width="${WIDTH}" height="${HEIGHT}" viewBox="0 0 ${WIDTH} ${HEIGHT}" role="img" ` +
    `aria-label="Detection time against the longest tolerated pause, by suspicionMult"><style>${style}</style>\n` +
    `${elements.join('\n')}\n</svg>\n`,
)
