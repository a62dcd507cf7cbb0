import fs from 'node:fs'
import { dirname } from 'node:path'
import { attempt } from './open-files.js'
import { type ProcessContext, runOutside } from '../context/process-context.js'

/** The result of `stat` in the private binding. Each time consists of seconds and nanoseconds. */
type RawStats = Float64Array | BigInt64Array
const FIELDS = { dev: 0, ino: 7, atime: 10, mtime: 12, ctime: 14, birthtime: 16 }

/** The operations of the binding that can change a file or a directory. */
const CHANGES =
  /^(write|WriteFileJob|ftruncate|copyFile|mkd|rm|unlink|rename|(sym)?link|[fl]?(utimes|chmod|chown))/
/** The operations that act on a symbolic link instead of its target. */
const ON_LINK = /^(symlink|unlink|rename|rm|lutimes|lchown)/

interface Times {
  /** The real `ctime`, which reveals a change that the simulator has not observed. */
  readonly version: number
  /** The real `mtime`, which shows whether such a change has affected the content. */
  readonly contentVersion: number
  /** The access time, if the program has set it. */
  atime?: number | undefined
  /** Undefined if the program has set the time, so that the value on the disk applies. */
  mtime: number | undefined
  ctime: number
  birthtime: number
}

/**
 * Reports the timestamps of files in virtual time, because programs compare them with `Date.now()`
 * to expire locks and to rotate logs. The timestamps on the disk stay real.
 */
export class FileTimes {
  private readonly files = new Map<string, Times>()
  private readonly realStartMs = runOutside(() => Date.now())

  /** Precedes an operation of the binding, and returns a function that takes its successful result. */
  begin(name: string, args: unknown[], clock: ProcessContext): (result: unknown) => void {
    if (/^[fl]?stat$/.test(name)) return (raw) => raw && this.translate(raw as RawStats, clock)
    const flags = /^open(FileHandle)?$/.test(name) ? Number(args[1]) : 0
    const { O_CREAT, O_TRUNC } = fs.constants
    if (!CHANGES.test(name) && !(flags & (O_CREAT | O_TRUNC))) return () => {}
    const first = /^(copyFile|(sym)?link)$/.test(name) ? 1 : 0
    const targets = args.slice(first, name === 'rename' ? 2 : first + 1)
    const inspect = (target: unknown): fs.Stats | undefined => statOf(target, ON_LINK.test(name))
    const before = name === 'mkdtemp' ? [] : targets.map(inspect)
    for (const stats of before) if (stats) this.timesOf(stats, clock)
    return (result) => {
      for (const [index, target] of (name === 'mkdtemp' ? [result] : targets).entries()) {
        const [old, stats] = [before[index], inspect(target)]
        if (old?.ino !== stats?.ino) this.record(statOf(dirname(String(target))), 'content', clock)
        const wroteData = /^write/i.test(name) && result !== 0 && args[1] !== ''
        const isTruncated = flags & O_TRUNC || /truncate|copy/.test(name)
        if (/^(rename|link)|chmod|chown/.test(name)) this.record(stats, 'metadata', clock)
        else if (name.endsWith('utimes')) this.record(stats, 'times', clock)
        else if (!old) this.record(stats, 'creation', clock)
        else if (wroteData || isTruncated) this.record(stats, 'content', clock)
      }
    }
  }

  private record(
    stats: fs.Stats | undefined,
    change: 'creation' | 'content' | 'metadata' | 'times',
    clock: ProcessContext,
  ): void {
    if (!stats) return
    const now = Math.floor(clock.wallMs())
    const old = this.files.get(keyOf(stats)) ?? this.timesOf(stats, clock)
    const times = { ...old, version: stats.ctimeMs, contentVersion: stats.mtimeMs, ctime: now }
    if (change === 'creation') Object.assign(times, { birthtime: now, atime: undefined })
    if (change === 'times') times.atime = stats.atimeMs
    if (change !== 'metadata') times.mtime = change === 'times' ? undefined : now
    this.files.set(keyOf(stats), times)
  }

  /** An unobserved change dates from its discovery, or from the start if it preceded the run. */
  private timesOf(
    stats: Pick<fs.Stats, 'dev' | 'ino' | 'mtimeMs' | 'ctimeMs' | 'birthtimeMs'>,
    clock: ProcessContext,
  ): Times {
    const old = this.files.get(keyOf(stats))
    if (old?.version === stats.ctimeMs) return old
    // The microsecond absorbs the rounding error of the subtraction.
    const virtual = (realMs: number, changedMs = realMs): number => {
      const agoMs = Math.floor(changedMs) > this.realStartMs ? 0 : clock.now()
      return Math.min(realMs, Math.floor(clock.wallMs() - agoMs + 0.001))
    }
    const hasSameContent = old?.contentVersion === stats.mtimeMs
    const times = {
      ...(hasSameContent ? old : { mtime: virtual(stats.mtimeMs, stats.ctimeMs) }),
      version: stats.ctimeMs,
      contentVersion: stats.mtimeMs,
      ctime: virtual(stats.ctimeMs),
      birthtime: old?.birthtime ?? virtual(stats.birthtimeMs),
    }
    this.files.set(keyOf(stats), times)
    return times
  }

  private translate(raw: RawStats, clock: ProcessContext): void {
    const convert = typeof raw[0] === 'bigint' ? BigInt : Number
    const read = (at: number): number => Number(raw[at]) * 1_000 + Number(raw[at + 1]) / 1e6
    const write = (at: number, ms: number): void => {
      if (ms === read(at)) return
      raw[at] = convert(Math.floor(ms / 1_000))
      raw[at + 1] = convert(Math.round((ms % 1_000) * 1e6))
    }
    const stats = {
      dev: Number(raw[FIELDS.dev]),
      ino: Number(raw[FIELDS.ino]),
      mtimeMs: read(FIELDS.mtime),
      ctimeMs: read(FIELDS.ctime),
      birthtimeMs: read(FIELDS.birthtime),
    }
    const times = this.timesOf(stats, clock)
    write(FIELDS.atime, times.atime ?? Math.min(read(FIELDS.atime), times.ctime))
    write(FIELDS.mtime, times.mtime ?? stats.mtimeMs)
    write(FIELDS.ctime, times.ctime)
    write(FIELDS.birthtime, times.birthtime)
  }
}

function keyOf({ dev, ino }: Pick<fs.Stats, 'dev' | 'ino'>): string {
  return `${dev} ${ino}`
}

function statOf(target: unknown, isLink: boolean = false): fs.Stats | undefined {
  const stat = (): fs.Stats | undefined =>
    typeof target === 'number'
      ? fs.fstatSync(target)
      : (isLink ? fs.lstatSync : fs.statSync)(target as fs.PathLike, { throwIfNoEntry: false })
  return runOutside(() => attempt(stat))
}
