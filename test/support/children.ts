import processOnSpawn from 'process-on-spawn'

// Importing this file keeps the test tools from slowing down child processes. The children record no
// coverage, and do not load the hooks that `npx tap` passes to them in NODE_OPTIONS.
delete process.env.COVERAGE_FOLDER
processOnSpawn.addListener((child) => {
  delete child.env.NODE_OPTIONS
  return child
})
