// test/typescript-hooks.mjs substitutes this module for tap. It loads tap's CommonJS build, whose
// 250 files do not pass through the module hooks.
import { createRequire } from 'node:module'

const require = createRequire(import.meta.url)

// tap tracks every promise until its collection, only to attribute an uncaught error to a test. That
// takes a tenth of a simulation's time. Without the tracking, such an error fails the whole process.
if (process.env.TEST_UNTRACKED === '1') {
  const requireAsTap = createRequire(require.resolve('tap'))
  requireAsTap('async-hook-domain').Domain = class {
    destroy() {}
  }
}

export default require('tap').t
