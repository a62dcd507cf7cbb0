import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** Each step edits a program of the previous release as the changelog instructs its owner to. */
const STEPS: readonly ((code: string) => string)[] = []

/** Applies the steps to the documents and the examples in a copy of the release. */
export function applyUpgradeSteps(folder: string): void {
  for (const part of ['docs', 'examples']) {
    for (const name of readdirSync(join(folder, part), { recursive: true }) as string[]) {
      if (!/\.(md|js|ts)$/.test(name)) continue
      const file = join(folder, part, name)
      const original = readFileSync(file, 'utf8')
      writeFileSync(
        file,
        STEPS.reduce((code, step) => step(code), original),
      )
    }
  }
}
