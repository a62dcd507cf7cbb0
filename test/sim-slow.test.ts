// This group contains the slowest tests of the simulator, and runs them in one process. It is part of
// `npm run test:long`, not of `npm test`.
import './sim/checks/checks.test.js'
import './sim/checks/false-alarms.test.js'
import './sim/simulate/user-process.test.js'
import './sim/simulate/slot-checks.test.js'
import './sim/checks/correct-programs.test.js'
