import { AsyncLocalStorage } from 'node:async_hooks'
import { runTrial } from './trial.js'

interface Rule {
  /** The kinds of work for which the rule cannot hold, with the reasons. */
  readonly gaps?: Readonly<Record<string, string>>
  holds(kind: string): Promise<boolean>
}

/** The rows of the table. */
export const RULES: Readonly<Record<string, Rule>> = {
  'work starts in a clean async context': {
    holds(kind) {
      const user = new AsyncLocalStorage<string>()
      let leaks = 0
      function work(_, key: string) {
        if (user.getStore() !== undefined) leaks++
        user.enterWith(key)
      }
      return runTrial(kind, { units: 8, isInMemory: true, work }, async (trial) => {
        await trial.begin()
        await trial.world.sleep(2_000)
        return trial.isDone && leaks === 0
      })
    },
  },
}
