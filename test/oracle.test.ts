// This group runs several test files in one process, which saves the startup cost of each file.
import './cli/command.test.js'
import './cli/init.test.js'
import './cli/saved-files.test.js'
import './cli/terminal.test.js'
import './guards/guards.test.js'
import './oracle/codec.test.js'
import './oracle/fuzz.test.js'
import './oracle/liars.test.js'
