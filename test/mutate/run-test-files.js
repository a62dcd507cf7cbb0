// Runs several test files in one process, and ends with the first failure.
for (const file of process.argv.slice(2)) await import(`../../${file}`)
