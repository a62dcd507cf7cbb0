/** Number of times that a path is decoded: a proxy between agent and service may decode once more. */
const MAX_DECODINGS = 3

/**
 * Parts that frameworks leave out, with or without those before them: `.` and `..`, a script that answers
 * for all paths (`/index.php/users`), a session of ASP.NET (`/(S(abc))/users`).
 */
const DROPPABLE_SEGMENT = /^\.\.?$|\.(php|f?cgi|wsgi|pl)$|^\(/

/** Paths that `readable` leaves as they are. */
const PLAIN = /^[a-z0-9/_.-]*$/

const BEYOND_ASCII = /[\u0080-\uffff]/
const SEPARATORS = /[/\\;?#\0]+/
/**
 * White space and control characters: some frameworks trim them, and Python's `$` allows a `%0A` at the end.
 * Zero is a separator instead, since it ends a path in C.
 */
const INVISIBLE = /[\s\u0001-\u001f\u007f-\u009f]+/g

/**
 * Paths of a service that its agent alone asks, with all below them. Frameworks take many spellings for one
 * path: other case, encoded letters, `//`, `/x/..`, `;a=b`, `.json`, a host in front. They do so by leaving
 * parts out, each in an order of its own. So a path that they may shorten counts as an inner one if it has
 * all parts of that in the same order. A route in the query (`/?r=slots/acquire`) is not seen.
 */
export class AgentOnlyPaths {
  private readonly inner: readonly (readonly string[])[]
  private readonly publicPath: string | undefined

  /** `open` may be asked by all, even below an inner path. */
  constructor(inner: readonly string[], publicPath?: string) {
    this.inner = inner.map((path) =>
      segmentsOf(normalise(new URL(path, 'http://service').pathname)),
    )
    this.publicPath =
      publicPath === undefined || inner.includes(publicPath)
        ? undefined
        : publicPath.split('?', 1)[0]
  }

  /** `target`: as it stands in the first line of a request. */
  has(target: string): boolean {
    const query = target.indexOf('?')
    const path = query < 0 ? target : target.slice(0, query)
    if (this.inner.length === 0 || path === this.publicPath) return false
    const text = PLAIN.test(path) ? path : normalise(path)
    // Nearly all requests end here.
    if (!this.inner.some((inner) => inner.every((segment) => text.includes(segment)))) return false
    const segments = segmentsOf(text)
    // The first parts can also be a host.
    const losesFirst =
      !/^[/\\](?![/\\])/.test(text) || segments.some((segment) => DROPPABLE_SEGMENT.test(segment))
    const losesAny = losesFirst || /[;?#\0]/.test(text)
    return this.inner.some((inner) => {
      if (inner.length === 0) return losesFirst || segments.length === 0
      if (!losesFirst && !isSame(segments[0], inner[0])) return false
      return losesAny
        ? hasInOrder(segments, inner)
        : inner.every((segment, i) => isSame(segments[i], segment))
    })
  }
}

/** A path in small letters, without encoding and white space. Node gives one character for each byte. */
function normalise(path: string): string {
  let bytes = path
  for (let i = 0; i < MAX_DECODINGS && bytes.includes('%'); i++) {
    // Windows' server for HTTP also takes `%u0061` for `a`.
    bytes = bytes.replace(/%u[0-9a-f]{4}/gi, (unit) =>
      Buffer.from(unescape(unit)).toString('latin1'),
    )
    bytes = unescape(bytes)
  }
  let text = bytes
  if (BEYOND_ASCII.test(bytes)) {
    // Comparisons that ignore case take further letters for Latin ones, such as Java's `ſ` for `s`.
    text = Buffer.from(bytes, 'latin1').toString().normalize('NFKC').toUpperCase()
  }
  return text.toLowerCase().replace(INVISIBLE, '')
}

function segmentsOf(text: string): string[] {
  return text.split(SEPARATORS).filter((segment) => segment !== '')
}

/** Some frameworks take `acquire.json` for `acquire`. */
function isSame(segment: string | undefined, inner: string): boolean {
  return segment === inner || segment?.startsWith(`${inner}.`) === true
}

function hasInOrder(segments: readonly string[], inner: readonly string[]): boolean {
  let found = 0
  for (const segment of segments) if (found < inner.length && isSame(segment, inner[found])) found++
  return found === inner.length
}
