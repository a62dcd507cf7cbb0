/**
 * Maximum number of times that a path is URL-decoded. Decoding once is not enough, because a proxy
 * between the agent and the service may decode the path again.
 */
const MAX_DECODINGS = 3

/**
 * Path segments that some frameworks drop, possibly along with the preceding segments: `.` and
 * `..`, a front controller script (`/index.php/users`), and an ASP.NET session id
 * (`/(S(abc))/users`).
 */
const DROPPABLE_SEGMENT = /^\.\.?$|\.(php|f?cgi|wsgi|pl)$|^\(/

/** Matches paths that `normalise` would not change. */
const PLAIN = /^[a-z0-9/_.-]*$/

const BEYOND_ASCII = /[\u0080-\uffff]/
const SEPARATORS = /[/\\;?#\0]+/
/**
 * Whitespace and control characters. Some frameworks trim them, and `$` in a Python regex accepts a
 * trailing `%0A`. NUL is treated as a separator instead, because it terminates a path in C.
 */
const INVISIBLE = /[\s\u0001-\u001f\u007f-\u009f]+/g

/**
 * Recognises requests for reserved paths and their subpaths. Only the agent may call these paths on
 * the service.
 *
 * Frameworks accept many spellings of a path, such as different case, percent-encoding, `//`,
 * `/x/..`, `;a=b`, `.json` or a leading host. Each framework also drops segments in its own way. If
 * a framework might drop segments from a path, the path is therefore rejected whenever it contains
 * all segments of a reserved path in order. Routes in the query string (`/?r=slots/acquire`) are
 * not detected.
 */
export class PrivatePathMatcher {
  private readonly inner: readonly (readonly string[])[]
  private readonly publicPath: string | undefined

  /**
   * `inner` lists the paths that are reserved for the agent. Any client may request `publicPath`,
   * even if it is a subpath of a reserved path.
   */
  constructor(inner: readonly string[], publicPath?: string) {
    this.inner = inner.map((path) =>
      segmentsOf(normalise(new URL(path, 'http://service').pathname)),
    )
    this.publicPath =
      publicPath === undefined || inner.includes(publicPath)
        ? undefined
        : publicPath.split('?', 1)[0]
  }

  /**
   * Returns whether a request target, exactly as it appears in the request line, refers to a
   * reserved path.
   */
  has(target: string): boolean {
    const query = target.indexOf('?')
    const path = query < 0 ? target : target.slice(0, query)
    if (this.inner.length === 0 || path === this.publicPath) return false
    const text = PLAIN.test(path) ? path : normalise(path)
    // This cheap substring test rules out nearly all requests.
    if (!this.inner.some((inner) => inner.every((segment) => text.includes(segment)))) return false
    const segments = segmentsOf(text)
    // A framework may drop the leading segments, for example by interpreting them as a host name.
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

/**
 * Decodes a path, lowercases it and removes whitespace. Node.js supplies the path with one
 * character per byte.
 */
function normalise(path: string): string {
  let bytes = path
  for (let i = 0; i < MAX_DECODINGS && bytes.includes('%'); i++) {
    // The Windows HTTP server also decodes `%u0061` as `a`.
    bytes = bytes.replace(/%u[0-9a-f]{4}/gi, (unit) =>
      Buffer.from(unescape(unit)).toString('latin1'),
    )
    bytes = unescape(bytes)
  }
  let text = bytes
  if (BEYOND_ASCII.test(bytes)) {
    // Case-insensitive comparisons map some non-ASCII letters to Latin ones. For example, Java
    // treats `ſ` as `s`.
    text = Buffer.from(bytes, 'latin1').toString().normalize('NFKC').toUpperCase()
  }
  return text.toLowerCase().replace(INVISIBLE, '')
}

function segmentsOf(text: string): string[] {
  return text.split(SEPARATORS).filter((segment) => segment !== '')
}

/**
 * Compares path segments, ignoring an extension, because some frameworks route `acquire.json` to
 * `acquire`.
 */
function isSame(segment: string | undefined, inner: string): boolean {
  return segment === inner || segment?.startsWith(`${inner}.`) === true
}

function hasInOrder(segments: readonly string[], inner: readonly string[]): boolean {
  let found = 0
  for (const segment of segments) if (found < inner.length && isSame(segment, inner[found])) found++
  return found === inner.length
}
