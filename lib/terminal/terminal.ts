/** Hears of a key: a letter, or an escape sequence. */
type KeyListener = (key: string) => void

/** Terminal of a command: where it writes, and how it is told to end. */
export interface Terminal {
  out(line: string): void
  err(line: string): void
  /** Replaces the lines that were drawn last. Only on a terminal, where `columns` is above 0. */
  redraw(lines: readonly string[]): void
  /** The width of the terminal; 0 without one. */
  readonly columns: number
  /** The height of the terminal; 0 or undefined: without one. */
  readonly rows?: number
  /** Whether lines may have colours: on a terminal that has some, without `NO_COLOR`. */
  readonly hasColours?: boolean
  /**
   * Calls back with each key that is pressed, until the returned function is called. Ctrl-C is one of them
   * meanwhile. Undefined: there is no keyboard.
   */
  readonly keys?: ((pressed: KeyListener) => () => void) | undefined
  /**
   * Aborted by SIGINT, SIGTERM, SIGHUP, SIGBREAK or the message `shutdown` of the parent process, or when the
   * reader of the output has ended.
   */
  readonly interrupted: AbortSignal
}

/**
 * A second Ctrl-C within this time, in milliseconds, is the same one: pnpm, for example, passes it on to a
 * process that has got it from the terminal, too.
 */
const REPEATED_SIGNAL_MS = 1_000

/** The terminal, or pipe, of this process. */
export function processTerminal(host: NodeJS.Process = process): Terminal {
  const { stdin, stdout, stderr } = host
  const interrupt = new AbortController()
  let listens = false
  // The reader of our output has gone, such as `head` in a pipe: as with Ctrl-C, an agent then leaves first.
  for (const stream of [stdout, stderr]) stream.on('error', () => interrupt.abort())
  let drawn = 0
  return {
    out: (line) => void stdout.write(`${line}\n`),
    err: (line) => void stderr.write(`${line}\n`),
    redraw(lines) {
      const up = drawn > 0 ? `\u001b[${drawn}A` : ''
      // The cursor cannot go up beyond the screen.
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
      // Commands that never ask end at once, as the system has it.
      if (!listens) listen(host, () => interrupt.abort())
      listens = true
      return interrupt.signal
    },
  }
}

/**
 * Calls `end` for each signal to end. A second one does not kill the process: a host that shuts down sends
 * SIGTERM twice, and an agent that died while it leaves would take the state of its slots along. Only a
 * person who presses Ctrl-C again does that.
 */
function listen(host: NodeJS.Process, end: () => void): void {
  // SIGBREAK: Ctrl-Break on Windows, where a process cannot be sent SIGTERM.
  for (const signal of ['SIGTERM', 'SIGHUP', 'SIGBREAK']) host.on(signal, end)
  // A parent process can say it in place of a signal, as pm2 does with `shutdown_with_message`.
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
    // Without a listener the system ends the process, with the exit code that shells know.
    host.off('SIGINT', interrupt)
    host.kill(host.pid, 'SIGINT')
  }
  host.on('SIGINT', interrupt)
}

/** A letter, or the escape sequence of an arrow and its like. */
const KEY = /\u001b\[[\d;]*[A-Za-z~]|[^]/gu

function listenForKeys(stdin: NodeJS.Process['stdin'], pressed: KeyListener): () => void {
  const read = (typed: string): void => {
    for (const [key] of typed.matchAll(KEY)) pressed(key)
  }
  stdin.setEncoding('utf8').setRawMode(true).on('data', read).resume()
  return () => void stdin.off('data', read).setRawMode(false).pause()
}
