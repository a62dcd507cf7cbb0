/** Number of times that a path is decoded: a proxy between agent and service may decode once more. */
const DECODINGS = 3

/**
 * Parts that frameworks leave out, with or without those before them: `.` and `..`, a script that answers
 * for all paths (`/index.php/users`), a session of ASP.NET (`/(S(abc))/users`).
 */
const SHORTENING = /^\.\.?$|\.(php|f?cgi|wsgi|pl)$|^\(/

/** Paths that `readable` leaves as they are. */
const PLAIN = /^[a-z0-9/_.-]*$/

const BEYOND_ASCII = /[\u0080-\uffff]/
const SEPARATORS = /[/\\;?#\0]+/
/**
 * White space and control characters: some frameworks trim them, and Python's `$` allows a `%0A` at the end.
 * Zero is a separator instead, since it ends a path in C.
 */
const UNSHOWN = /[\s\u0001-\u001f\u007f-\u009f]+/g

/**
 * Paths of a service that its agent alone asks, with all below them. Frameworks take many spellings for one
 * path: other case, encoded letters, `//`, `/x/..`, `;a=b`, `.json`, a host in front. They do so by leaving
 * parts out, each in an order of its own. So a path that they may shorten counts as an inner one if it has
 * all parts of that in the same order. A route in the query (`/?r=slots/acquire`) is not seen.
 */
export class InnerPaths {
  private readonly inner: readonly (readonly string[])[]
  private readonly open: string | undefined

  /** `open` may be asked by all, even below an inner path. */
  constructor(inner: readonly string[], open?: string) {
    this.inner = inner.map((path) => partsOf(readable(new URL(path, 'http://service').pathname)))
    this.open = open === undefined || inner.includes(open) ? undefined : open.split('?', 1)[0]
  }

  /** `target`: as it stands in the first line of a request. */
  has(target: string): boolean {
    const query = target.indexOf('?')
    const path = query < 0 ? target : target.slice(0, query)
    if (this.inner.length === 0 || path === this.open) return false
    const text = PLAIN.test(path) ? path : readable(path)
    // Nearly all requests end here.
    if (!this.inner.some((inner) => inner.every((part) => text.includes(part)))) return false
    const parts = partsOf(text)
    // The first parts can also be a host.
    const losesFirst = !/^[/\\](?![/\\])/.test(text) || parts.some((part) => SHORTENING.test(part))
    const losesAny = losesFirst || /[;?#\0]/.test(text)
    return this.inner.some((inner) => {
      if (inner.length === 0) return losesFirst || parts.length === 0
      if (!losesFirst && !isSame(parts[0], inner[0])) return false
      return losesAny ? hasInOrder(parts, inner) : inner.every((part, i) => isSame(parts[i], part))
    })
  }
}

/** A path in small letters, without encoding and white space. Node gives one character for each byte. */
function readable(path: string): string {
  let bytes = path
  for (let i = 0; i < DECODINGS && bytes.includes('%'); i++) {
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
  return text.toLowerCase().replace(UNSHOWN, '')
}

function partsOf(text: string): string[] {
  return text.split(SEPARATORS).filter((part) => part !== '')
}

/** Some frameworks take `acquire.json` for `acquire`. */
function isSame(part: string | undefined, inner: string): boolean {
  return part === inner || part?.startsWith(`${inner}.`) === true
}

function hasInOrder(parts: readonly string[], inner: readonly string[]): boolean {
  let found = 0
  for (const part of parts) if (found < inner.length && isSame(part, inner[found])) found++
  return found === inner.length
}
