// Preloaded into a bundled service. SIGUSR2 blocks the event loop for longer than failure detection takes.
process.on('SIGUSR2', () => {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 6_000)
  console.log('unblocked')
})
