// This group runs several test files in one process, which saves the startup cost of each file.
import './replication/replica.test.js'
import './replication/slot-rows.test.js'
import './replication/quorum.test.js'
import './replication/stalls.test.js'
