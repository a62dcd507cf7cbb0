import fc from 'fast-check'
import { isWhole } from './rounds.js'

// The same commit must always get the same verdict and the same coverage, so only the soak draws
// new seeds.
if (!isWhole) fc.configureGlobal({ seed: 1 })

export { fc }
