await import('./test/sim/entities/task-sweeps.slow.test.ts')
await import('./test/sim/entities/log-sweeps.slow.test.ts')
