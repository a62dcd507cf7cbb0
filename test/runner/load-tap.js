// test/typescript-hooks.mjs substitutes this module for tap. It loads tap's CommonJS build, whose
// 250 files do not pass through the module hooks.
import { createRequire } from 'node:module'

export default createRequire(import.meta.url)('tap').t
