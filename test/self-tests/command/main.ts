// The entry point of `npm run sim`, which adds gyre's own tests to `gyre sim`.
import { processTerminal } from '../../../lib/terminal/index.js'
import { selfTestCommand } from './command-line.js'

process.exitCode = await selfTestCommand(process.argv.slice(2), processTerminal())
