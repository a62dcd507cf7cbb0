// This group runs several test files in one process, which saves the startup cost of each file.
import './simulations/playground.test.js'
import './simulations/prelude.test.js'
import './simulations/rings.test.js'
import './simulations/scenarios.test.js'
import './simulations/user-code.test.js'
