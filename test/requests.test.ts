// This group runs several test files in one process, which saves the startup cost of each file.
import './cluster/rings/key-locks.test.js'
import './cluster/rings/request-order.test.js'
import './cluster/rings/request-failures.test.js'
