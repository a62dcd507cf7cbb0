// This group runs the faster simulations in one process for `npm run test:systems`. `npm run
// test:long` runs each of these files separately, with the full number of iterations.
import './cluster/dissemination/broadcast-tree.test.js'
import './ownership/claims.test.js'
import './sim/runs/run.test.js'
import './simulations/playground.test.js'
import './simulations/prelude.test.js'
import './simulations/rings.test.js'
import './simulations/scenarios.test.js'
import './simulations/user-code.test.js'
