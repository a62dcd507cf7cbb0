// The counter service of the `sharding` benchmark, built with @effect/cluster as its documentation
// recommends. Each key is an entity that holds a counter, and PostgreSQL stores the runners and
// their locks.
import { ClusterSchema, Entity, RunnerAddress } from '@effect/cluster'
import { NodeClusterSocket, NodeRuntime } from '@effect/platform-node'
import { Rpc } from '@effect/rpc'
import { PgClient } from '@effect/sql-pg'
import { Effect, Layer, LogLevel, Logger, Option, Redacted, Runtime, Schema } from 'effect'

const Counter = Entity.make('Counter', [
  Rpc.make('Add', { payload: { n: Schema.Number }, success: Schema.Number }),
  Rpc.make('Where', { success: Schema.Number }),
]).annotateRpcs(ClusterSchema.Persisted, false)

const CounterLive = Counter.toLayer(
  Effect.sync(() => {
    let sum = 0
    return {
      Add: ({ payload }) => Effect.sync(() => (sum += payload.n)),
      Where: () => Effect.sync(() => process.pid),
    }
  }),
)

/**
 * Starts a runner, and resolves with functions that call the owner of a key. `add` increments the
 * key's counter, and `where` returns the owner's process id.
 */
export function start({ port, database, settings }) {
  const runner = NodeClusterSocket.layer({
    shardingConfig: {
      runnerAddress: Option.some(RunnerAddress.make('127.0.0.1', port)),
      ...settings,
    },
  }).pipe(Layer.provide(PgClient.layer({ url: Redacted.make(database) })))
  return new Promise((resolve) => {
    const control = Effect.gen(function* () {
      const client = yield* Counter.client
      const run = Runtime.runPromise(yield* Effect.runtime())
      resolve({
        add: (key) => run(client(key).Add({ n: 1 })),
        where: (key) => run(client(key).Where()),
      })
    })
    Layer.mergeAll(CounterLive, Layer.scopedDiscard(control)).pipe(
      Layer.provide(runner),
      Layer.provide(Logger.minimumLogLevel(LogLevel.None)),
      Layer.launch,
      NodeRuntime.runMain,
    )
  })
}
