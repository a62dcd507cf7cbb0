import { createRequire } from 'node:module'
import type TypeScript from 'typescript'

/** The TypeScript compiler. It is loaded with `require`, because `import` takes three times as long. */
export const ts = createRequire(import.meta.url)('typescript') as typeof TypeScript
