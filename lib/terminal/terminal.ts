/** Receives a key press, as either a character or an escape sequence. */
type KeyListener = (key: string) => void

/**
 * The interface through which a command writes output, reads the keyboard and receives shutdown
 * signals.
 */
export interface Terminal {
  out(line: string): void
  err(line: string): void
  /** Replaces the previously drawn lines. Call this only if `columns` is greater than 0. */
  redraw(lines: readonly string[]): void
  /** The width of the terminal, or 0 if the output is not a terminal. */
  readonly columns: number
  /** The height of the terminal. It is 0 or undefined if the output is not a terminal. */
  readonly rows?: number
  /** Whether the output is a terminal that supports colours and `NO_COLOR` is not set. */
  readonly hasColours?: boolean
  /**
   * Calls the listener for each key press, including Ctrl-C, until the returned function is called.
   * This property is undefined if there is no keyboard.
   */
  readonly keys?: ((pressed: KeyListener) => () => void) | undefined
  /**
   * Aborted on SIGINT, SIGTERM, SIGHUP or SIGBREAK, on a `shutdown` message from the parent
   * process, or when the output pipe is closed.
   */
  readonly interrupted: AbortSignal
}

/**
 * A second SIGINT within this many milliseconds is treated as a duplicate. For example, pnpm
 * forwards Ctrl-C to a process that has already received it from the terminal.
 */
const REPEATED_SIGNAL_MS = 1_000

/** Creates a `Terminal` for the standard streams of this process. */
export function processTerminal(host: NodeJS.Process = process): Terminal {
  const { stdin, stdout, stderr } = host
  const interrupt = new AbortController()
  let listens = false
  // If the output pipe closes (for example, when `head` exits), treat it like Ctrl-C, so that an
  // agent leaves the cluster gracefully.
  for (const stream of [stdout, stderr]) stream.on('error', () => interrupt.abort())
  let drawn = 0
  return {
    out: (line) => void stdout.write(`${line}\n`),
    err: (line) => void stderr.write(`${line}\n`),
    redraw(lines) {
      const up = drawn > 0 ? `\u001b[${drawn}A` : ''
      // Limit the output to one screen, because the cursor cannot move above the top row to redraw
      // it.
      const shown = lines.slice(0, Math.max(1, (stdout.rows || Infinity) - 1))
      stdout.write(up + shown.map((line) => `\u001b[2K${line}\n`).join('') + '\u001b[0J')
      drawn = shown.length
    },
    get columns() {
      return stdout.isTTY ? stdout.columns : 0
    },
    get rows() {
      return stdout.isTTY ? stdout.rows : 0
    },
    get hasColours() {
      return stdout.isTTY && stdout.hasColors()
    },
    get keys() {
      return stdin.isTTY && stdout.isTTY
        ? (pressed: KeyListener) => listenForKeys(stdin, pressed)
        : undefined
    },
    get interrupted() {
      // Install the signal handlers on first use. Commands that never read `interrupted` keep the
      // default behaviour of exiting on a signal.
      if (!listens) listen(host, () => interrupt.abort())
      listens = true
      return interrupt.signal
    },
  }
}

/**
 * Calls `end` for each shutdown signal. A second Ctrl-C forces the process to exit, but other
 * repeated signals do not. A host may send SIGTERM twice during shutdown, and killing an agent
 * while it is leaving would lose the state of its slots.
 */
function listen(host: NodeJS.Process, end: () => void): void {
  // SIGBREAK is Ctrl-Break on Windows, which has no SIGTERM.
  for (const signal of ['SIGTERM', 'SIGHUP', 'SIGBREAK']) host.on(signal, end)
  // A parent process can send a message instead of a signal, as pm2 does with
  // `shutdown_with_message`.
  if (host.channel) {
    host.on('message', (message) => void (message === 'shutdown' && end()))
    host.channel.unref()
  }
  let firstAt: number | undefined
  const interrupt = (): void => {
    end()
    const now = performance.now()
    firstAt ??= now
    if (now - firstAt < REPEATED_SIGNAL_MS) return
    // Raise the signal again without a handler, so that the process exits with the status that
    // shells expect.
    host.off('SIGINT', interrupt)
    host.kill(host.pid, 'SIGINT')
  }
  host.on('SIGINT', interrupt)
}

/**
 * Matches one key press, which is either an escape sequence (such as an arrow key) or a single
 * character.
 */
const KEY = /\u001b\[[\d;]*[A-Za-z~]|[^]/gu

function listenForKeys(stdin: NodeJS.Process['stdin'], pressed: KeyListener): () => void {
  const read = (typed: string): void => {
    for (const [key] of typed.matchAll(KEY)) pressed(key)
  }
  stdin.setEncoding('utf8').setRawMode(true).on('data', read).resume()
  return () => void stdin.off('data', read).setRawMode(false).pause()
}
