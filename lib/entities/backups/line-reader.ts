import { constants } from 'node:buffer'
import type { TextDecoder } from 'node:util'
import { measureJson } from '../../base/json-scanner.js'
import { exactDecoderFor } from '../../internal.js'

/** The limit of a line without a record. */
const MAX_LINE_BYTES = 8 * 1_024 * 1_024 - 4_096
/** An import holds several copies of a record, and some of them take two bytes per character. */
const HEAP_PER_BYTE = 16
/** A line needs only one object. Millions of them would exhaust the heap while it is parsed. */
const MAX_CONTAINERS = 1_000
const LINE_FEED = 0x0a

/** A turn can commit a record of any size, so only the heap of the importing process limits its line. */
export function maxRecordBytes(): number {
  const { getHeapStatistics } = process.getBuiltinModule('node:v8')
  const share = Math.floor(getHeapStatistics().heap_size_limit / HEAP_PER_BYTE)
  return Math.min(Math.max(share, MAX_LINE_BYTES), constants.MAX_STRING_LENGTH - MAX_LINE_BYTES)
}

/** One JSON value of a file. `problem` is the reason why the value could not be read. */
export interface JsonLine {
  /** The number of the line on which the value starts. */
  readonly number: number
  readonly text: string
  readonly problem?: string | undefined
}

/**
 * Yields the JSON values of a file without parsing them, and skips blank lines. A value can span
 * several lines, because `jq` and other formatters indent by default. The caller must stop at the
 * first value that has a problem.
 */
export async function* readJsonLines(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<JsonLine> {
  let [number, start, bytes, containers, unclosed, commas] = [0, 0, 0, 0, 0, 0]
  let parts: string[] = []
  for await (const line of readLines(chunks)) {
    number++
    if (line === undefined) {
      return yield { number, text: '', problem: 'it is not valid Unicode; save the file as UTF-8' }
    }
    if (parts.length === 0) {
      if (line.trim() === '') continue
      ;[start, bytes, containers, unclosed, commas] = [number, -1, 0, 0, 0]
    } else if (line.startsWith('{')) break // The previous value has been cut off.
    const measured = measureJson(line)
    parts.push(line)
    bytes += Buffer.byteLength(line) + 1
    containers += measured.containers
    unclosed += measured.unclosed
    commas += measured.commas
    const problem = problemOfSize(parts, bytes, commas) ?? problemOf(containers)
    if (unclosed > 0 && problem === undefined) continue
    yield { number: start, text: parts.join('\n'), problem }
    parts = []
  }
  if (parts.length > 0) yield { number: start, text: '', problem: 'it is incomplete' }
}

function problemOfSize(
  lines: readonly string[],
  bytes: number,
  commas: number,
): string | undefined {
  if (bytes <= MAX_LINE_BYTES) return undefined
  const isRecord =
    lines.length + commas <= MAX_CONTAINERS && lines.some((line) => line.includes('"data"'))
  if (!isRecord) return `it is longer than ${MAX_LINE_BYTES} bytes`
  const limit = maxRecordBytes()
  if (bytes <= limit) return undefined
  return `it is longer than ${limit} bytes; if it is intact, raise --max-old-space-size in NODE_OPTIONS`
}

function problemOf(containers: number): string | undefined {
  if (containers <= MAX_CONTAINERS) return undefined
  return `it contains more than ${MAX_CONTAINERS} arrays and objects`
}

/**
 * Splits UTF-8 text, or UTF-16 text with a byte order mark, into lines. Stops after a line that is
 * too long. Yields undefined and stops if a line contains invalid bytes.
 */
async function* readLines(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string | undefined> {
  let decoder: TextDecoder | undefined
  let rest = ''
  for await (const chunk of chunks) {
    decoder ??= exactDecoderFor(chunk)
    // Decoding one line at a time attributes invalid bytes to the right line.
    for (let at = 0; at < chunk.length;) {
      const end = chunk.indexOf(LINE_FEED, at) + 1 || chunk.length
      let lines: string[]
      try {
        lines = decoder.decode(chunk.subarray(at, end), { stream: true }).split('\n')
      } catch {
        return yield undefined
      }
      at = end
      lines[0] = rest + lines[0]
      rest = lines.pop() as string
      for (const line of lines) yield line.replace(/\r$/, '')
    }
    if (rest.length > MAX_LINE_BYTES && rest.length > maxRecordBytes()) break
  }
  yield rest
}
