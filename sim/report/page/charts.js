// Draws the charts of a run report from the JSON embedded in the page, and keeps the zoom of all
// time axes in sync.
/* global uPlot */
const data = JSON.parse(document.querySelector('#data').textContent)
const style = getComputedStyle(document.documentElement)
const colour = (name) => style.getPropertyValue(`--${name}`).trim()
const COLOURS = ['c0', 'c1', 'c2', 'c3']
const MARK_PIXELS = 60
const bars = [...document.querySelectorAll('.lane [data-from]')]
const timed = []
let zooming = false

/** Zooms every timeline and time-based chart to the range from `min` to `max`, in seconds. */
function show(min, max) {
  if (zooming) return
  zooming = true
  for (const chart of timed) chart.setScale('x', { min, max })
  const part = (at) => 100 * Math.min(1, Math.max(0, (at - min) / (max - min)))
  for (const bar of bars) {
    const [from, until] = [part(Number(bar.dataset.from)), part(Number(bar.dataset.until))]
    bar.style.left = `${from}%`
    bar.style.width = `${until - from}%`
    bar.hidden = Number(bar.dataset.until) < min || Number(bar.dataset.from) > max
  }
  for (const axis of document.querySelectorAll('.scale div')) drawAxis(axis, min, max)
  document.querySelector('#whole').hidden = min <= 0 && max >= data.seconds
  zooming = false
}

/** Labels both ends of a timeline's axis, and as many round times between them as fit. */
function drawAxis(axis, min, max) {
  const mark = (at) => {
    const label = document.createElement('b')
    label.textContent = `${Number(at.toFixed(2))} s`
    return axis.appendChild(label)
  }
  const gap = ((max - min) * MARK_PIXELS) / axis.clientWidth
  const unit = 10 ** Math.floor(Math.log10(gap))
  const step = unit * [1, 2, 5, 10].find((factor) => factor * unit >= gap)
  axis.replaceChildren()
  mark(min)
  for (let at = step * Math.ceil((min + gap) / step); at <= max - gap; at += step) {
    mark(at).style.left = `${(100 * (at - min)) / (max - min)}%`
  }
  mark(max)
}

function draw({ title, unit, overTime, series, xs }, place) {
  const font = '12px system-ui, sans-serif'
  const axis = { stroke: colour('faint'), font, grid: { stroke: colour('line'), width: 1 } }
  const options = {
    width: place.clientWidth,
    height: 200,
    title,
    cursor: overTime ? { sync: { key: 'time' } } : {},
    scales: { x: { time: false }, y: { range: (_, __, max) => [0, 1.1 * max || 1] } },
    axes: [
      { ...axis, values: (_, marks) => marks.map((mark) => `${mark} s`) },
      { ...axis, size: 56, values: (_, marks) => marks.map((mark) => mark.toLocaleString('en')) },
    ],
    series: [
      { label: 'time', value: (_, at) => (at === null ? '–' : `${at} s`) },
      ...series.map(({ name, dashed }, i) => ({
        label: name,
        stroke: colour(COLOURS[i % COLOURS.length]),
        width: 2,
        spanGaps: true,
        ...(dashed && { dash: [6, 4] }),
        value: (_, value) => (value === null ? '–' : `${Number(value.toPrecision(4))}${unit}`),
      })),
    ],
    hooks: { setScale: [(chart, key) => key === 'x' && overTime && follow(chart)] },
  }
  const chart = new uPlot(options, [xs, ...series.map(({ ys }) => ys)], place)
  if (overTime) timed.push(chart)
  new ResizeObserver(() => chart.setSize({ width: place.clientWidth, height: 200 })).observe(place)
}

function follow({ scales }) {
  if (scales.x.min !== null && scales.x.max > scales.x.min) show(scales.x.min, scales.x.max)
}

for (const [id, charts] of Object.entries(data.charts)) {
  const section = document.querySelector(`#${id} .charts`)
  for (const chart of charts) {
    const place = document.createElement('div')
    place.setAttribute('role', 'img')
    place.setAttribute('aria-label', chart.title)
    section.append(place)
    draw(chart, place)
  }
}

for (const link of document.querySelectorAll('[data-at]')) {
  link.addEventListener('click', () => {
    const at = Number(link.dataset.at)
    show(Math.max(0, at - 2), Math.min(data.seconds, at + 2))
  })
}
document.querySelector('#whole').addEventListener('click', () => show(0, data.seconds))
show(0, data.seconds)
document.documentElement.dataset.drawn = String(timed.length)
