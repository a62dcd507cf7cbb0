import { ActionNarrator } from './action-narrator.js'
import { MAX_MEMBERS, nameOf, PlaygroundCluster, SLOTS } from './playground-cluster.js'

// The playground's user interface: a diagram of the ring, a table of members, and the controls.

const FULL_TURN = 2 * Math.PI
/** How long a slot stays highlighted after it has moved. */
const HIGHLIGHT_MS = 2_500
const PAUSE_MS = 4_000
const WARM_UP_MS = 3_000
/**
 * Minimum time between frames. The animation still looks smooth, and uses a third of the CPU time
 * that 60 frames per second would.
 */
const FRAME_MS = 45
/** How long a UDP packet stays visible in the diagram. */
const PACKET_VISIBLE_MS = 150
/** The names of the member states, indexed by the protocol engine's state number. */
const STATES = ['alive', 'suspect', 'faulty', 'left', 'unknown']
const STATE_SYMBOLS = ['●', '◐', '✕', '○', '·']
/**
 * The members' colours. Each has enough contrast with white text, and with both light and dark page
 * backgrounds.
 */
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
const UNOWNED_COLOUR = 'var(--vp-c-text-3)'

/**
 * Returns a point on a circle around the centre of the diagram. `fraction` runs from 0 to 1,
 * clockwise from the top.
 */
function pointAt(radius: number, fraction: number): readonly [number, number] {
  const angle = FULL_TURN * (fraction - 0.25)
  return [Math.round(radius * Math.cos(angle)), Math.round(radius * Math.sin(angle))]
}

const repeatMarkup = (count: number, render: (index: number) => string): string => {
  return Array.from({ length: count }, (_, i) => render(i)).join('')
}

/**
 * Returns the SVG for one slot, which is drawn at the top of the ring and then rotated into
 * position.
 */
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
    <td><button type="button" data-action="toggle"></button>
      <button type="button" data-action="leave" aria-label="Let ${name} leave">Leave</button></td></tr>`
}

const PAGE = `
<p class="wide" role="status"></p>
<svg viewBox="-160 -160 320 320" role="img"
  aria-label="Diagram of the ring. Each of the ${SLOTS} slots shows its owner's colour and number. The table lists each member's slot count.">
  <defs><marker id="gyre-tip" viewBox="0 0 8 8" refX="7" refY="4" markerWidth="5" markerHeight="5" orient="auto">
    <path d="M0 0L8 4L0 8Z" fill="var(--vp-c-text-1)"/></marker></defs>
  ${repeatMarkup(SLOTS, slotMarkup)}<path class="packets"/><path class="cuts"/>
  <path class="slot-pointer" d="M0 -116L7 -105L-7 -105Z"/><path class="route" marker-end="url(#gyre-tip)"/>${repeatMarkup(MAX_MEMBERS, memberMarkup)}
</svg>
<div>
  <fieldset>
    <label>Key <input name="key" value="user 7" size="12" maxlength="60" autocomplete="off"></label>
    <label>sent to <select name="entry">${repeatMarkup(MAX_MEMBERS, (i) => `<option value="${i}">${nameOf(i)}`)}</select></label>
  </fieldset>
  <output></output>
  <table class="members">
    <thead><tr><th scope="col">Member</th><th scope="col">Slots</th><th scope="col">Actions</th></tr></thead>
    <tbody>${repeatMarkup(MAX_MEMBERS, rowMarkup)}</tbody>
  </table>
  <fieldset>
    <button type="button" data-action="join">Add a member</button>
    <button type="button" data-action="cut"></button>
    <button type="button" data-action="heal">Restore all links</button>
  </fieldset>
</div>
<details class="wide">
  <summary>Member lists</summary>
  <fieldset>
    <button type="button" data-action="pause"></button>
    <label>Packet loss <input type="range" name="loss" min="0" max="50" value="0"> <span>0 %</span></label>
  </fieldset>
  <table class="member-lists"></table>
</details>`

/**
 * Renders the playground into an element and runs the simulation while the element is visible.
 * Returns a function that stops the simulation.
 */
export function mountPlayground(container: HTMLElement): () => void {
  const playground = new Playground(container)
  // Run the simulation ahead, so that the cluster has already formed in the first frame.
  playground.run(WARM_UP_MS)
  let isVisible = false
  const visibilityObserver = new IntersectionObserver((entries) => {
    isVisible = entries.some(({ isIntersecting }) => isIntersecting)
  })
  visibilityObserver.observe(container)
  let last = performance.now()
  let frame = 0
  const step = (now: number): void => {
    frame = requestAnimationFrame(step)
    if (now - last < FRAME_MS) return
    // Follow real time, but limit each step so that the simulation does not catch up after the page
    // was hidden.
    if (isVisible) playground.run(Math.min(100, now - last))
    last = now
  }
  frame = requestAnimationFrame(step)
  return () => {
    cancelAnimationFrame(frame)
    visibilityObserver.disconnect()
  }
}

type Link = readonly [one: number, other: number]

class Playground {
  private readonly container: HTMLElement
  private readonly cluster = new PlaygroundCluster(Date.now() % 10_000)
  private readonly narrator = new ActionNarrator(this.cluster)
  private packets: { readonly link: Link; readonly atMs: number }[] = []
  /**
   * The number of members that have ever run. Stopped members stay in the diagram and the table.
   */
  private shownCount = 0
  /** The HTML of the "Member lists" table as it was last rendered. */
  private memberListsHtml = ''

  constructor(container: HTMLElement) {
    this.container = container
    container.innerHTML = PAGE
    const { world } = this.cluster
    world.observe({
      sent: ({ source, target }) => {
        this.packets.push({ link: [source, target], atMs: world.now })
      },
    })
    container.addEventListener('click', ({ target }) => this.click(target as Element))
    this.query<HTMLInputElement>('[name=loss]').addEventListener('input', ({ target }) => {
      const { value } = target as HTMLInputElement
      world.network.loss = Number(value) / 100
      this.query('[name=loss] + span').textContent = `${value} %`
    })
  }

  run(ms: number): void {
    const { cluster, narrator } = this
    narrator.run(ms)
    this.shownCount = Math.max(
      this.shownCount,
      ...cluster.world.running().map((index) => index + 1),
    )
    this.setText(this.query('[role=status]'), narrator.status)
    this.drawSlots()
    this.drawMembers()
    this.drawRequest()
    if (this.query<HTMLDetailsElement>('details').open) this.drawMemberLists()
  }

  private click(target: Element): void {
    const { cluster, narrator, entry } = this
    const index = Number(target.closest<HTMLElement>('[data-index]')?.dataset.index)
    const actions: Readonly<Record<string, () => void>> = {
      toggle: () => {
        const state = cluster.stateOf(index)
        if (state === 'down') narrator.join(index)
        if (state === 'up') narrator.kill(index)
      },
      leave: () => cluster.stateOf(index) === 'up' && narrator.leave(index),
      join: () => this.nextFreeIndex !== undefined && narrator.join(this.nextFreeIndex),
      cut: () => this.link !== undefined && narrator.cut(...this.link),
      heal: () => cluster.cutLinks.length > 0 && narrator.heal(),
      pause: () => cluster.world.up(entry) && narrator.pause(entry, PAUSE_MS),
    }
    const name = target.closest<HTMLElement>('[data-action]')?.dataset.action
    actions[name ?? (target.closest('.member') ? 'toggle' : '')]?.()
  }

  private drawSlots(): void {
    const { cluster, entry, key } = this
    const { slot: selected } = cluster.routeOf(entry, key)
    this.queryAll('.slot').forEach((element, slot) => {
      const owner = cluster.slotOwners[slot]
      const hasJustMoved = cluster.world.now < cluster.movedAtMs[slot] + HIGHLIGHT_MS
      this.setAttribute(element, 'class', slot === selected ? 'slot selected' : 'slot')
      this.setAttribute(element, 'style', `transform: translateY(${hasJustMoved ? -12 : 0}px)`)
      this.setAttribute(
        element.firstElementChild,
        'fill',
        owner < 0 ? UNOWNED_COLOUR : COLOURS[owner],
      )
      this.setText(element.lastElementChild, owner < 0 ? '?' : `${owner + 1}`)
    })
  }

  private drawMembers(): void {
    const { cluster, narrator } = this
    const states = { up: '', leaving: 'leaving', down: 'stopped' }
    this.queryAll('.member').forEach((element, index) => {
      const state = cluster.stateOf(index)
      this.setAttribute(element, 'class', state === 'down' ? 'member down' : 'member')
      const [x, y] = this.positionOf(index)
      const hidden = index < this.shownCount ? '' : '; display: none'
      this.setAttribute(element, 'style', `transform: translate(${x}px, ${y}px)${hidden}`)
    })
    this.queryAll<HTMLTableRowElement>('.members tbody tr').forEach((row, index) => {
      const [state, name] = [cluster.stateOf(index), nameOf(index)]
      const [head, count, actions] = row.cells
      const [toggle, leave] = actions.children
      row.hidden = index >= this.shownCount
      this.setText(head.lastElementChild, cluster.isStalled(index) ? 'paused' : states[state])
      const gain = narrator.slotGainOf(index)
      const change = gain === 0 ? '' : ` (${gain > 0 ? '+' : '−'}${Math.abs(gain)})`
      this.setText(count, `${cluster.slotCountOf(index)}${change}`)
      this.setText(toggle, state === 'down' ? 'Start' : 'Kill')
      this.setAttribute(toggle, 'aria-label', `${state === 'down' ? 'Start' : 'Kill'} ${name}`)
      this.setEnabled(toggle, state !== 'leaving')
      this.setEnabled(leave, state === 'up')
    })
    this.queryAll<HTMLOptionElement>('option').forEach((option, index) => {
      option.hidden = index >= this.shownCount
    })
    this.setEnabled(this.query('[data-action=join]'), this.nextFreeIndex !== undefined)
    this.setEnabled(this.query('[data-action=heal]'), cluster.cutLinks.length > 0)
  }

  private drawRequest(): void {
    const { cluster, narrator, entry, key, link } = this
    const { slot, owner, relay } = cluster.routeOf(entry, key)
    const stops =
      owner === undefined || owner === entry
        ? []
        : [entry, relay, owner].filter((index) => index !== undefined)
    this.setText(this.query('output'), narrator.describeRoute(entry, key))
    this.setAttribute(this.query('.route'), 'd', this.arrowPath(stops))
    const turn =
      slot < 0 ? 'display: none' : `transform: rotate(${(360 * (slot + 0.5)) / SLOTS}deg)`
    this.setAttribute(this.query('.slot-pointer'), 'style', turn)
    this.setAttribute(this.query('.cuts'), 'd', this.linePaths(cluster.cutLinks))
    const { now } = cluster.world
    this.packets = this.packets.filter(({ atMs }) => now < atMs + PACKET_VISIBLE_MS)
    this.setAttribute(
      this.query('.packets'),
      'd',
      this.linePaths(this.packets.map((packet) => packet.link)),
    )
    const cut = this.query('[data-action=cut]')
    this.setText(cut, `Cut the link ${(link ?? []).map(nameOf).join(' – ')}`)
    this.setEnabled(cut, link !== undefined)
    this.setText(
      this.query('[data-action=pause]'),
      `Pause ${nameOf(entry)} for ${PAUSE_MS / 1_000} s`,
    )
  }

  /** Draws a table that shows the state of every member as each other member sees it. */
  private drawMemberLists(): void {
    const { world } = this.cluster
    const cell = (observer: number, subject: number): string => {
      const name = world.up(observer) ? STATES[world.standing(observer, subject)] : 'unknown'
      return `<td class="${name}" title="${name}">${STATE_SYMBOLS[STATES.indexOf(name)]}</td>`
    }
    const rows = repeatMarkup(this.shownCount, (observer) => {
      const cells = repeatMarkup(this.shownCount, (subject) => cell(observer, subject))
      return `<tr><th scope="row">${nameOf(observer)}</th>${cells}</tr>`
    })
    const names = repeatMarkup(this.shownCount, (index) => `<th scope="col">${nameOf(index)}</th>`)
    const memberListsHtml = `<thead><tr><td></td>${names}</tr></thead><tbody>${rows}</tbody>`
    if (memberListsHtml !== this.memberListsHtml)
      this.query('.member-lists').innerHTML = this.memberListsHtml = memberListsHtml
  }

  /** The member that receives the example request from the client. */
  private get entry(): number {
    return Number(this.query<HTMLSelectElement>('[name=entry]').value)
  }

  private get key(): string {
    // The input may contain a lone surrogate, such as half of an emoji, which is not valid in a
    // key.
    return this.query<HTMLInputElement>('[name=key]').value.toWellFormed()
  }

  /**
   * The index for the next member to add. An index that has never been used is preferred to that of
   * a stopped member.
   */
  private get nextFreeIndex(): number | undefined {
    const { world } = this.cluster
    return this.shownCount < MAX_MEMBERS
      ? this.shownCount
      : world.everyNode.find((index) => !world.up(index))
  }

  /**
   * The link that the "Cut" button cuts. This is the last link on the request's route or, if the
   * route has none, any working link of the entry member.
   */
  private get link(): Link | undefined {
    const { cluster, entry, key } = this
    const { owner, relay } = cluster.routeOf(entry, key)
    if (owner !== undefined && owner !== entry) return [relay ?? entry, owner]
    const other = cluster.members.find((peer) => peer !== entry && cluster.isLinked(entry, peer))
    return other === undefined ? undefined : [entry, other]
  }

  private positionOf(index: number): readonly [number, number] {
    return pointAt(76, index / this.shownCount)
  }

  /**
   * Returns an SVG path through the given members. The path stops short of the last member, so that
   * the arrowhead is visible.
   */
  private arrowPath(stops: readonly number[]): string {
    if (stops.length < 2) return ''
    const points = stops.map((index) => this.positionOf(index))
    const [[x, y], [toX, toY]] = points.slice(-2)
    const fraction = 1 - 20 / Math.hypot(toX - x, toY - y)
    const end = [x + fraction * (toX - x), y + fraction * (toY - y)]
    return `M${[...points.slice(0, -1), end].map((point) => point.join(' ')).join('L')}`
  }

  private linePaths(links: readonly Link[]): string {
    return links
      .map((link) => `M${link.map((index) => this.positionOf(index).join(' ')).join('L')}`)
      .join('')
  }

  /**
   * Enables or disables a button. `aria-disabled` is used instead of `disabled` so that the button
   * keeps the keyboard focus.
   */
  private setEnabled(button: Element, isEnabled: boolean): void {
    this.setAttribute(button, 'aria-disabled', `${!isEnabled}`)
  }

  /**
   * Sets an element's text only if the text has changed, because screen readers announce every
   * update.
   */
  private setText(element: Element | null, text: string): void {
    if (element !== null && element.textContent !== text) element.textContent = text
  }

  private setAttribute(element: Element | null, name: string, value: string): void {
    if (element !== null && element.getAttribute(name) !== value) element.setAttribute(name, value)
  }

  private query<T extends Element = HTMLElement>(selector: string): T {
    return this.container.querySelector(selector) as T
  }

  private queryAll<T extends Element = HTMLElement>(selector: string): T[] {
    return [...this.container.querySelectorAll<T>(selector)]
  }
}
