// One process for many files of tests, since starting one costs 1.6 s of CPU. test/tidy.test.ts finds what
// is missing here.
import './cluster/rings/exclusion.test.js'
import './cluster/rings/request-order.test.js'
import './cluster/rings/request-failures.test.js'
