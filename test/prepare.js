// Strips the types from the TypeScript files and caches the results, so that no test process has to
// load the compiler.
import { readdirSync } from 'node:fs'
import { load } from './typescript-hooks.mjs'

for (const folder of ['lib', 'sim', 'test', 'docs']) {
  for (const path of readdirSync(folder, { recursive: true })) {
    // The NestJS service has decorators, so its test compiles it with tsc.
    if (!path.endsWith('nest.ts') && /(?<!\.d)\.ts$/.test(path))
      await load(new URL(`../${folder}/${path}`, import.meta.url).href)
  }
}
