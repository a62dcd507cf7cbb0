import fc from 'fast-check'
import { isSoak } from './soak.js'

// The same commit must always get the same verdict and the same coverage, so only the soak draws
// new seeds.
if (!isSoak) fc.configureGlobal({ seed: 1 })

export { fc }
