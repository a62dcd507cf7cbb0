import processOnSpawn from 'process-on-spawn'

// Importing this file disables tap's coverage hooks in child processes. The children run dist/,
// which is not measured, and the hooks cost each of them 0.3 s of CPU time.
process.env._TAPJS_PROCESSINFO_COVERAGE_ = '0'
processOnSpawn.addListener((child) => {
  delete child.env.NODE_OPTIONS
  return child
})
