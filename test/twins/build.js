import { createHash } from 'node:crypto'
import { once } from 'node:events'
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Worker } from 'node:worker_threads'

/**
 * A run that never ends is stopped by its CPU time, which does not depend on the machine's load. The
 * limit leaves room for programs such as 265932132, whose alarms saturate the store during the audit.
 */
const MAX_CPU_SECONDS = 300
const THREAD = fileURLToPath(new URL('build-thread.js', import.meta.url))
const PROGRAMS = fileURLToPath(new URL('programs', import.meta.url))

const hashOf = (parts) => createHash('sha256').update(parts.join('\0')).digest('hex').slice(0, 24)

function scriptsIn(folder) {
  const files = readdirSync(folder, { recursive: true }).filter((file) => file.endsWith('.js'))
  return files.sort().map((file) => readFileSync(join(folder, file), 'utf8'))
}

/** Runs programs on one built checkout, in a thread of its own. Only one run of a process may be in flight. */
export class Build {
  #folder
  #cache
  #thread
  #results = new Map()

  /** `cache` names a folder that keeps the figures for as long as the build and the programs are unchanged. */
  constructor(folder, cache) {
    this.#folder = folder
    if (cache === undefined) return
    const scripts = [join(folder, 'dist'), PROGRAMS].flatMap(scriptsIn)
    this.#cache = join(cache, hashOf([process.version, readFileSync(THREAD), ...scripts]))
    mkdirSync(this.#cache, { recursive: true })
  }

  /** Returns the figures of a run. */
  async measure(program, seed) {
    const id = hashOf([JSON.stringify(program), seed])
    if (!this.#results.has(id)) this.#results.set(id, await this.#loadOrRun(id, program, seed))
    return this.#results.get(id)
  }

  async close() {
    await this.#thread?.terminate()
    this.#thread = undefined
  }

  async #loadOrRun(id, program, seed) {
    if (this.#cache === undefined) return this.#run(program, seed)
    const file = join(this.#cache, `${id}.json`)
    if (!existsSync(file)) {
      const figures = await this.#run(program, seed)
      // A thread that has exited has printed the reason, which the next attempt must print again.
      if (this.#thread === undefined) return figures
      // Several processes can share a cache, so none of them may see half a file.
      writeFileSync(`${file}.${process.pid}`, JSON.stringify(figures))
      renameSync(`${file}.${process.pid}`, file)
    }
    return JSON.parse(readFileSync(file, 'utf8'))
  }

  async #run(program, seed) {
    this.#thread ??= new Worker(THREAD, {
      workerData: this.#folder,
      execArgv: [],
      resourceLimits: { maxYoungGenerationSizeMb: 96 },
    })
    const before = process.cpuUsage()
    const limit = new AbortController()
    const onExit = () => limit.abort('an invariant is violated, as stderr shows')
    this.#thread.once('exit', onExit)
    const watchdog = setInterval(() => {
      if (process.cpuUsage(before).user > 1e6 * MAX_CPU_SECONDS) limit.abort('the run does not end')
    }, 1_000)
    try {
      // oxlint-disable-next-line unicorn/require-post-message-target-origin
      this.#thread.postMessage({ program, seed })
      const [figures] = await once(this.#thread, 'message', { signal: limit.signal })
      return figures
    } catch (error) {
      const reason = error.name === 'AbortError' ? error.cause : error.message
      await this.close()
      return { [`crash ${reason}`]: 1 }
    } finally {
      clearInterval(watchdog)
      this.#thread?.off('exit', onExit)
    }
  }
}
