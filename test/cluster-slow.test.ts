// This group contains the slowest cluster tests, and runs them in one process. It is part of
// `npm run test:long`, not of `npm test`.
import './cluster/blocked-connections.test.js'
import './cluster/cron.test.js'
import './cluster/ending.test.js'
import './cluster/paths.test.js'
import './cluster/rings/cache.test.js'
import './cluster/rings/cancelled-handoffs.test.js'
import './cluster/rings/state-hooks.test.js'
import './cluster/rings/state-transfer.test.js'
import './cluster/rings/generations.test.js'
import './cluster/rings/request-order.test.js'
