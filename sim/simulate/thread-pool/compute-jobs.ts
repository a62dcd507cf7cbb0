import type { AnyFunction } from '../context/global-replacements.js'
import { currentContext, type ProcessJobs } from '../context/process-context.js'

// Connects the native objects of `node:crypto` and `node:zlib` to the jobs of their process. Each
// function returns false if this version of Node.js lacks the private methods that it needs.

/** A private object of Node.js. */
export type Native = Record<string, AnyFunction>

/** The job starts immediately, because it has no effect other than its result. */
export function simulateCryptoJob(job: Native, jobs: ProcessJobs): boolean {
  const { run } = job
  if (typeof run !== 'function') return false
  job.run = (...args) => {
    const result = run.apply(job, args)
    // A job of Web Crypto returns a promise.
    if (typeof result?.then === 'function') {
      result.catch(() => {})
      return new Promise((resolve, reject) => jobs.adopt({ start: () => result }, resolve, reject))
    }
    const done = job.ondone?.bind(job)
    if (done === undefined) return result
    const work = new Promise<unknown[]>((resolve) => (job.ondone = (...all) => resolve(all)))
    jobs.adopt({ start: () => work }, (results) => done(...results), done)
    return result
  }
  return true
}

/** Makes a compression stream process each chunk synchronously, in a virtual event. */
export function simulateZlibHandle(handle: Native): boolean {
  const { init, write, writeSync, close } = handle
  if ([init, write, writeSync, close].some((one) => typeof one !== 'function')) return false
  let written: AnyFunction | undefined
  let isClosed = false
  handle.init = (...args) => {
    written = args.find((one) => typeof one === 'function')
    return init.apply(handle, args)
  }
  handle.close = () => {
    isClosed = true
    close.call(handle)
  }
  handle.write = (...args) => {
    const jobs = currentContext()?.entry?.jobs
    if (jobs === undefined || written === undefined) return write.apply(handle, args)
    return jobs.later(() => {
      if (!isClosed) {
        writeSync.apply(handle, args)
        // Invalid data has destroyed the stream, and Node.js then omits the callback.
        if (isClosed) return
      }
      written?.call(handle)
    })
  }
  return true
}
