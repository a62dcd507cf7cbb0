// test/typescript-hooks.mjs substitutes this module for tap. It loads tap's CommonJS build, whose
// 250 files do not pass through the module hooks, and replaces tap's slow async-hook-domain package.
import { createRequire } from 'node:module'
import { Domain } from '../support/domain.js'

const require = createRequire(import.meta.url)
require.cache[require.resolve('async-hook-domain')] = { loaded: true, exports: { Domain } }

export default require('tap').t
