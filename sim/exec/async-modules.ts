// esbuild turns a module that depends on a top-level `await` into an async function, which awaits its
// imports. Promise callbacks would then run between a module and its importer, whereas Node.js evaluates
// both in one step. Each such function is therefore split into its imports and its body.

interface AsyncModule {
  /** Starts each import in turn, and yields those that may be unfinished. */
  imports(): Iterator<Promise<void> | undefined>
  /** Returns a promise only if the module has a top-level `await` of its own. */
  body(): Promise<void> | undefined
}

const WRAPPER = /^var (\S+) = __esm\d*\(\{\n {2}async "(.*)"\(\) \{((?:\n {4}.*)*)/gm

/** Rewrites a bundle without moving any code. `syncBodies` are the modules without an `await`. */
export function splitAsyncModules(code: string, syncBodies: ReadonlySet<string>): string {
  const waits = new Set(Array.from(code.matchAll(WRAPPER), ([, name]) => `    await ${name}();`))
  // The modules that depend on an import cycle are not wrapped.
  const flat = code.replaceAll(/^await (\S+);$/gm, (line, call) =>
    waits.has(`    ${line}`)
      ? `for (const __gyreStep of __gyre.asyncModules.stepsOf(${call})) await __gyreStep;`
      : line,
  )
  return flat.replaceAll(WRAPPER, (_, name: string, key: string, text: string) => {
    const lines = text.split('\n')
    const last = lines.findLastIndex((line, i) => i === 0 || waits.has(line))
    const split = lines.map((line) => (waits.has(line) ? line.replace('await', 'yield') : line))
    split[last] += ` }, ${syncBodies.has(key) ? '' : 'async '}body() {`
    return `var ${name} = __gyre.asyncModules.define({\n  *imports() {${split.join('\n')}`
  })
}

/** Evaluates the rewritten modules of one process. */
export class AsyncModules {
  /** For each unfinished evaluation, the functions that resume its importers. */
  private readonly importers = new WeakMap<object, (() => void)[]>()
  private readonly sleepers: (() => void)[] = []

  /** Returns the function that evaluates a module once. Within a cycle, that function returns nothing. */
  define(module: AsyncModule): () => Promise<void> | undefined {
    let hasStarted = false
    let evaluation: Promise<void> | undefined
    return () => {
      if (hasStarted) return evaluation
      hasStarted = true
      return (evaluation = this.start(module))
    }
  }

  /** A caller that awaits each step continues before the promise callbacks of the evaluated modules. */
  *stepsOf(evaluation: Promise<void>): Generator<Promise<void>> {
    while (this.importers.has(evaluation)) {
      yield new Promise((resolve, reject) => {
        this.sleepers.push(resolve)
        evaluation.catch(reject)
      })
    }
  }

  private start({ imports, body }: AsyncModule): Promise<void> {
    const { importers, sleepers } = this
    const steps = imports()
    const waiting: (() => void)[] = []
    let succeed: () => void
    let fail: (error: unknown) => void
    const evaluation = new Promise<void>((...settlers) => void ([succeed, fail] = settlers))
    const finish = (): void => {
      importers.delete(evaluation)
      succeed()
      for (const wake of sleepers.splice(0)) wake()
      for (const resume of waiting) resume()
    }
    const advance = (): void => {
      try {
        for (let step = steps.next(); !step.done; step = steps.next()) {
          const queue = step.value && importers.get(step.value)
          if (queue === undefined) continue
          queue.push(advance)
          step.value?.catch(fail)
          return
        }
        const running = body()
        if (running === undefined) finish()
        else running.then(finish, fail)
      } catch (error) {
        fail(error)
      }
    }
    importers.set(evaluation, waiting)
    advance()
    return evaluation
  }
}
