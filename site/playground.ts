import { nameOf, PLACES, PlayedCluster, SLOTS } from './playground-cluster.js'
import { Visit } from './action-narrator.js'

// The playground on a page: a picture of the ring, a table of its members, and what a visitor can do with them.

const ROUND = 2 * Math.PI
/** A slot stands out for this long after it has moved. */
const MOVED_MS = 2_500
const HANG_MS = 4_000
const START_MS = 3_000
/** Time between two pictures: enough for the eye, and a third of the work for the processor. */
const FRAME_MS = 45
/** A datagram is drawn for this long. */
const FLIGHT_MS = 150
/** By the state's number in the engine. */
const STATES = ['alive', 'suspect', 'faulty', 'left', 'unknown']
const MARKS = ['●', '◐', '✕', '○', '·']
/** White text can be read on each of them, and each be told from a white page and a black one. */
const COLOURS = [
  '#2472cb',
  '#c04d1b',
  '#1b824f',
  '#a04ebc',
  '#946a08',
  '#d22c69',
  '#147d8d',
  '#6c717f',
]
const NOBODY = 'var(--vp-c-text-3)'

/** A point on a circle around the middle of the picture; `part` 0…1, clockwise from the top. */
function pointAt(radius: number, part: number): readonly [number, number] {
  const angle = ROUND * (part - 0.25)
  return [Math.round(radius * Math.cos(angle)), Math.round(radius * Math.sin(angle))]
}

const times = (count: number, make: (index: number) => string): string => {
  return Array.from({ length: count }, (_, i) => make(i)).join('')
}

/** One slot around the top of the picture, turned to its place. */
function slotMarkup(slot: number): string {
  const half = Math.PI / SLOTS
  const [sine, cosine] = [Math.sin(half), Math.cos(half)]
  const corner = (radius: number, side: number): string => {
    return `${(side * radius * sine).toFixed(1)} ${(-radius * cosine).toFixed(1)}`
  }
  const outer = `M${corner(118, -1)}L${corner(146, -1)}A146 146 0 0 1 ${corner(146, 1)}`
  const degrees = (360 * (slot + 0.5)) / SLOTS
  return `<g transform="rotate(${degrees})"><g class="slot">
    <path d="${outer}L${corner(118, 1)}A118 118 0 0 0 ${corner(118, -1)}Z"/>
    <text transform="translate(0 -132) rotate(${-degrees})"></text></g></g>`
}

function memberMarkup(index: number): string {
  const name = nameOf(index)
  return `<g class="member" data-index="${index}"><circle r="17" fill="${COLOURS[index]}"/><text>${name}</text></g>`
}

function rowMarkup(index: number): string {
  const name = nameOf(index)
  return `<tr hidden data-index="${index}">
    <th scope="row"><i style="background:${COLOURS[index]}"></i>${name} <span></span></th><td></td>
    <td><button type="button" data-do="end"></button>
      <button type="button" data-do="leave" aria-label="Let ${name} leave">Leave</button></td></tr>`
}

const PAGE = `
<p class="wide" role="status"></p>
<svg viewBox="-160 -160 320 320" role="img"
  aria-label="The ring: each of its ${SLOTS} slots has the colour and the number of its owner. The table counts them.">
  <defs><marker id="gyre-tip" viewBox="0 0 8 8" refX="7" refY="4" markerWidth="5" markerHeight="5" orient="auto">
    <path d="M0 0L8 4L0 8Z" fill="var(--vp-c-text-1)"/></marker></defs>
  ${times(SLOTS, slotMarkup)}<path class="flights"/><path class="cuts"/>
  <path class="wanted" d="M0 -116L7 -105L-7 -105Z"/><path class="way" marker-end="url(#gyre-tip)"/>${times(PLACES, memberMarkup)}
</svg>
<div>
  <fieldset>
    <label>Key <input name="key" value="user 7" size="12" maxlength="60" autocomplete="off"></label>
    <label>asked of <select name="asked">${times(PLACES, (i) => `<option value="${i}">${nameOf(i)}`)}</select></label>
  </fieldset>
  <output></output>
  <table class="members">
    <thead><tr><th scope="col">Member</th><th scope="col">Slots</th><th scope="col">Do</th></tr></thead>
    <tbody>${times(PLACES, rowMarkup)}</tbody>
  </table>
  <fieldset>
    <button type="button" data-do="join">Add a member</button>
    <button type="button" data-do="cut"></button>
    <button type="button" data-do="heal">Mend all links</button>
  </fieldset>
</div>
<details class="wide">
  <summary>Who sees whom</summary>
  <fieldset>
    <button type="button" data-do="hang"></button>
    <label>Lost packets <input type="range" name="loss" min="0" max="50" value="0"> <span>0 %</span></label>
  </fieldset>
  <table class="seen"></table>
</details>`

/** Draws the playground into an element, and runs it while that is seen. Returns a function that stops it. */
export function play(place: HTMLElement): () => void {
  const playground = new Playground(place)
  // By then the members have found each other.
  playground.run(START_MS)
  let isSeen = false
  const watcher = new IntersectionObserver((entries) => {
    isSeen = entries.some(({ isIntersecting }) => isIntersecting)
  })
  watcher.observe(place)
  let last = performance.now()
  let frame = 0
  const step = (now: number): void => {
    frame = requestAnimationFrame(step)
    if (now - last < FRAME_MS) return
    // Real time; what was hidden does not catch up.
    if (isSeen) playground.run(Math.min(100, now - last))
    last = now
  }
  frame = requestAnimationFrame(step)
  return () => {
    cancelAnimationFrame(frame)
    watcher.disconnect()
  }
}

type Link = readonly [one: number, other: number]

class Playground {
  private readonly place: HTMLElement
  private readonly cluster = new PlayedCluster({ seed: Date.now() % 10_000 })
  private readonly visit = new Visit({ cluster: this.cluster })
  private flights: { readonly link: Link; readonly atMs: number }[] = []
  /** Members that have ever run: they keep their places. */
  private known = 0
  /** The table of who sees whom, as it was last drawn. */
  private views = ''

  constructor(place: HTMLElement) {
    this.place = place
    place.innerHTML = PAGE
    const { world } = this.cluster
    world.observe({
      sent: ({ source, target }) => {
        this.flights.push({ link: [source, target], atMs: world.now })
      },
    })
    place.addEventListener('click', ({ target }) => this.click(target as Element))
    this.one<HTMLInputElement>('[name=loss]').addEventListener('input', ({ target }) => {
      const { value } = target as HTMLInputElement
      world.network.loss = Number(value) / 100
      this.one('[name=loss] + span').textContent = `${value} %`
    })
  }

  run(ms: number): void {
    const { cluster, visit } = this
    visit.run(ms)
    this.known = Math.max(this.known, ...cluster.world.running().map((index) => index + 1))
    this.write(this.one('[role=status]'), visit.story)
    this.drawSlots()
    this.drawMembers()
    this.drawRequest()
    if (this.one<HTMLDetailsElement>('details').open) this.drawViews()
  }

  private click(target: Element): void {
    const { cluster, visit, asked } = this
    const index = Number(target.closest<HTMLElement>('[data-index]')?.dataset.index)
    const deeds: Readonly<Record<string, () => void>> = {
      end: () => {
        const state = cluster.stateOf(index)
        if (state === 'down') visit.join(index)
        if (state === 'up') visit.kill(index)
      },
      leave: () => cluster.stateOf(index) === 'up' && visit.leave(index),
      join: () => this.free !== undefined && visit.join(this.free),
      cut: () => this.link !== undefined && visit.cut(...this.link),
      heal: () => cluster.cutLinks.length > 0 && visit.heal(),
      hang: () => cluster.world.up(asked) && visit.hang(asked, HANG_MS),
    }
    const name = target.closest<HTMLElement>('[data-do]')?.dataset.do
    deeds[name ?? (target.closest('.member') ? 'end' : '')]?.()
  }

  private drawSlots(): void {
    const { cluster, asked, key } = this
    const { slot: wanted } = cluster.wayOf(asked, key)
    this.all('.slot').forEach((place, slot) => {
      const owner = cluster.holders[slot]
      const isNew = cluster.world.now < cluster.movedAtMs[slot] + MOVED_MS
      this.set(place, 'class', slot === wanted ? 'slot asked' : 'slot')
      this.set(place, 'style', `transform: translateY(${isNew ? -12 : 0}px)`)
      this.set(place.firstElementChild, 'fill', owner < 0 ? NOBODY : COLOURS[owner])
      this.write(place.lastElementChild, owner < 0 ? '?' : `${owner + 1}`)
    })
  }

  private drawMembers(): void {
    const { cluster, visit } = this
    const states = { up: '', leaving: 'leaves', down: 'ended' }
    this.all('.member').forEach((place, index) => {
      const state = cluster.stateOf(index)
      this.set(place, 'class', state === 'down' ? 'member down' : 'member')
      const [x, y] = this.spot(index)
      const hidden = index < this.known ? '' : '; display: none'
      this.set(place, 'style', `transform: translate(${x}px, ${y}px)${hidden}`)
    })
    this.all<HTMLTableRowElement>('.members tbody tr').forEach((row, index) => {
      const [state, name] = [cluster.stateOf(index), nameOf(index)]
      const [head, count, deeds] = row.cells
      const [end, leave] = deeds.children
      row.hidden = index >= this.known
      this.write(head.lastElementChild, cluster.isStalled(index) ? 'hangs' : states[state])
      const gain = visit.gainOf(index)
      const change = gain === 0 ? '' : ` (${gain > 0 ? '+' : '−'}${Math.abs(gain)})`
      this.write(count, `${cluster.countOf(index)}${change}`)
      this.write(end, state === 'down' ? 'Start' : 'Kill')
      this.set(end, 'aria-label', `${state === 'down' ? 'Start' : 'Kill'} ${name}`)
      this.allow(end, state !== 'leaving')
      this.allow(leave, state === 'up')
    })
    this.all<HTMLOptionElement>('option').forEach((option, index) => {
      option.hidden = index >= this.known
    })
    this.allow(this.one('[data-do=join]'), this.free !== undefined)
    this.allow(this.one('[data-do=heal]'), cluster.cutLinks.length > 0)
  }

  private drawRequest(): void {
    const { cluster, visit, asked, key, link } = this
    const { slot, owner, relay } = cluster.wayOf(asked, key)
    const stops =
      owner === undefined || owner === asked
        ? []
        : [asked, relay, owner].filter((one) => one !== undefined)
    this.write(this.one('output'), visit.tellWay(asked, key))
    this.set(this.one('.way'), 'd', this.arrow(stops))
    const turn =
      slot < 0 ? 'display: none' : `transform: rotate(${(360 * (slot + 0.5)) / SLOTS}deg)`
    this.set(this.one('.wanted'), 'style', turn)
    this.set(this.one('.cuts'), 'd', this.lines(cluster.cutLinks))
    const { now } = cluster.world
    this.flights = this.flights.filter(({ atMs }) => now < atMs + FLIGHT_MS)
    this.set(this.one('.flights'), 'd', this.lines(this.flights.map((one) => one.link)))
    const cut = this.one('[data-do=cut]')
    this.write(cut, `Cut the link ${(link ?? []).map(nameOf).join(' – ')}`)
    this.allow(cut, link !== undefined)
    this.write(this.one('[data-do=hang]'), `${nameOf(asked)} hangs for ${HANG_MS / 1_000} s`)
  }

  /** What each member holds of each other one. */
  private drawViews(): void {
    const { world } = this.cluster
    const cell = (observer: number, subject: number): string => {
      const name = world.up(observer) ? STATES[world.standing(observer, subject)] : 'unknown'
      return `<td class="${name}" title="${name}">${MARKS[STATES.indexOf(name)]}</td>`
    }
    const rows = times(this.known, (observer) => {
      const cells = times(this.known, (subject) => cell(observer, subject))
      return `<tr><th scope="row">${nameOf(observer)}</th>${cells}</tr>`
    })
    const names = times(this.known, (index) => `<th scope="col">${nameOf(index)}</th>`)
    const views = `<thead><tr><td></td>${names}</tr></thead><tbody>${rows}</tbody>`
    if (views !== this.views) this.one('.seen').innerHTML = this.views = views
  }

  private get asked(): number {
    return Number(this.one<HTMLSelectElement>('[name=asked]').value)
  }

  private get key(): string {
    // Half of a character, as while one types an emoji, is no key.
    return this.one<HTMLInputElement>('[name=key]').value.toWellFormed()
  }

  /** Place for one more member: one that nobody had, if there is any. */
  private get free(): number | undefined {
    const { world } = this.cluster
    return this.known < PLACES ? this.known : world.everyNode.find((index) => !world.up(index))
  }

  /** The last link on the way of the request; if there is none, one of the asked member. */
  private get link(): Link | undefined {
    const { cluster, asked, key } = this
    const { owner, relay } = cluster.wayOf(asked, key)
    if (owner !== undefined && owner !== asked) return [relay ?? asked, owner]
    const other = cluster.members.find((one) => one !== asked && cluster.isLinked(asked, one))
    return other === undefined ? undefined : [asked, other]
  }

  private spot(index: number): readonly [number, number] {
    return pointAt(76, index / this.known)
  }

  /** A way over these members, which ends in front of the last one. */
  private arrow(stops: readonly number[]): string {
    if (stops.length < 2) return ''
    const spots = stops.map((one) => this.spot(one))
    const [[x, y], [toX, toY]] = spots.slice(-2)
    const part = 1 - 20 / Math.hypot(toX - x, toY - y)
    const end = [x + part * (toX - x), y + part * (toY - y)]
    return `M${[...spots.slice(0, -1), end].map((spot) => spot.join(' ')).join('L')}`
  }

  private lines(links: readonly Link[]): string {
    return links.map((link) => `M${link.map((one) => this.spot(one).join(' ')).join('L')}`).join('')
  }

  /** A button that can do nothing now stays where it is, and keeps the focus. */
  private allow(button: Element, isAllowed: boolean): void {
    this.set(button, 'aria-disabled', `${!isAllowed}`)
  }

  /** Changes a text only if it is another one: otherwise screen readers would say it again. */
  private write(element: Element | null, text: string): void {
    if (element !== null && element.textContent !== text) element.textContent = text
  }

  private set(element: Element | null, name: string, value: string): void {
    if (element !== null && element.getAttribute(name) !== value) element.setAttribute(name, value)
  }

  private one<T extends Element = HTMLElement>(selector: string): T {
    return this.place.querySelector(selector) as T
  }

  private all<T extends Element = HTMLElement>(selector: string): T[] {
    return [...this.place.querySelectorAll<T>(selector)]
  }
}
