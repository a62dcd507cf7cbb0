// One process for many files of tests, since starting one costs 1.6 s of CPU. Those that take long run in
// `npm run test:long`.
import './simulations/playground.test.js'
import './simulations/prelude.test.js'
import './simulations/rings.test.js'
import './simulations/scenarios.test.js'
import './simulations/user-code.test.js'
