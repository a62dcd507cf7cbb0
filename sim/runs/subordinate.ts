import { fork } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { Worker, isMainThread, parentPort } from 'node:worker_threads'

// The simulator runs work in a thread if it can. Some module loaders serve only the main thread of a
// process, so a simulation that a thread cannot load runs in a process.

/** A thread or a child process that runs a module of the simulator. */
export interface Subordinate {
  post(message: unknown): void
  on(event: 'message' | 'error' | 'exit', listener: (value: never) => void): void
  /** Stops the subordinate even if it is in an endless loop. Resolves once it has stopped. */
  terminate(): Promise<unknown>
}

export type SubordinateKind = 'thread' | 'process'

export function startSubordinate(kind: SubordinateKind, module: URL): Subordinate {
  if (kind === 'thread') {
    const worker = new Worker(module)
    return {
      post: worker.postMessage.bind(worker),
      on: (event, listener) => void worker.on(event, listener as () => void),
      terminate: () => worker.terminate(),
    }
  }
  const child = fork(fileURLToPath(module), { serialization: 'advanced' })
  const closed = new Promise((resolve) => child.once('close', resolve))
  return {
    // A process that can no longer receive messages has exited, which its own event reports.
    post: (message) => void child.send(message as object, () => {}),
    // Unlike `exit`, `close` is emitted after the last message.
    on: (event, listener) => void child.on(event.replace('exit', 'close'), listener as () => void),
    terminate() {
      child.kill('SIGKILL')
      return closed
    },
  }
}

/** Passes the messages of the parent to `receive`, and returns a function that sends to the parent. */
export function serveParent<In, Out>(receive: (message: In) => void): (message: Out) => void {
  if (!isMainThread) {
    const port = parentPort as NonNullable<typeof parentPort>
    return port.on('message', receive).postMessage.bind(port)
  }
  // A terminal sends Ctrl-C to all its processes, but only the parent may decide what to interrupt.
  process.on('SIGINT', () => {}).on('disconnect', () => process.exit())
  process.on('message', receive as (message: unknown) => void)
  return (message) => void process.send?.(message)
}
