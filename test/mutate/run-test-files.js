// Runs several test files in one process. With TAP_BAIL set, the process exits at the first
// failure.
for (const file of process.argv.slice(2)) await import(`../../${file}`)
