// This group runs several test files in one process, which saves the startup cost of each file.
import './cli/dispatch.test.js'
import './cli/init.test.js'
import './cli/input-files.test.js'
import './cli/terminal.test.js'
import './guards/guards.test.js'
import './oracle/codec.test.js'
import './oracle/fuzz.test.js'
import './oracle/liars.test.js'
