import {
  type Attributes,
  type BatchObservableCallback,
  type Meter,
  type Observable,
  metrics,
} from '@opentelemetry/api'
import type { Cluster } from '../../index.js'
import { FAMILIES, type Family } from '../metrics.js'

/** By default, the SDK merges the further series of an instrument into one overflow series. */
const SDK_MAX_SERIES = 1_999

interface Series {
  readonly instrument: Observable
  readonly attributes: Attributes
}

/**
 * Registers a member's metrics with an OpenTelemetry meter. They are the same metrics as at
 * `/metrics`, and a Prometheus exporter gives them the same names. A gauge whose series has ended
 * reports 0. Returns a function that ends all gauges and unregisters the metrics.
 *
 * @example
 * const stop = meterCluster(cluster)
 */
export function meterCluster(
  cluster: Cluster,
  meter: Meter = metrics.getMeter('gyre'),
): () => void {
  const instruments = new Map<string, Observable>()
  for (const family of FAMILIES) {
    for (const name of namesOf(family)) instruments.set(name, instrumentOf(meter, family, name))
  }
  const observables = [...instruments.values()]
  /** The gauges of the previous collection, by name and attributes. */
  let gauges = new Map<string, Series>()
  let isStopped = false
  let hasWarned = false
  const unregister = (): void => meter.removeBatchObservableCallback(observe, observables)
  const observe: BatchObservableCallback = (result) => {
    const previous = gauges
    gauges = new Map()
    for (const { name, type, samples } of isStopped ? [] : FAMILIES) {
      const all = samples(cluster)
      hasWarned ||= warnOfOverflow(name, all)
      for (const { metricName = name, value, labels } of all) {
        const instrument = instruments.get(metricName) as Observable
        const attributes = { cluster: cluster.name, ...labels }
        result.observe(instrument, value, attributes)
        if (type === 'gauge') gauges.set(name + JSON.stringify(labels), { instrument, attributes })
      }
    }
    // The SDK keeps exporting the last value of a series that is no longer observed.
    for (const [key, { instrument, attributes }] of previous) {
      if (!gauges.has(key)) result.observe(instrument, 0, attributes)
    }
    if (isStopped) unregister()
  }
  meter.addBatchObservableCallback(observe, observables)
  return () => {
    isStopped = true
    if (gauges.size === 0) unregister()
  }
}

/** Warns if a metric has more series than the SDK retains by default, and returns whether it has. */
function warnOfOverflow(name: string, samples: ReturnType<Family['samples']>): boolean {
  const count = samples.filter(({ metricName = '' }) => !/_(sum|count)$/.test(metricName)).length
  if (count <= SDK_MAX_SERIES) return false
  const problem = `the metric "${name}" has ${count} series, but OpenTelemetry retains only ${SDK_MAX_SERIES} by default`
  const view = `{ instrumentName: 'gyre.*', aggregationCardinalityLimit: ${2 * count} }`
  process.emitWarning(
    `${problem}; unless you have raised that limit, add the view ${view} to the SDK`,
    'GyreWarning',
  )
  return true
}

/**
 * Returns the instrument names for a metric. OpenTelemetry has no instrument for pre-aggregated
 * histograms, so a histogram's buckets, sum and count are exported separately.
 */
function namesOf({ name, type }: Family): string[] {
  return type === 'histogram' ? ['_bucket', '_sum', '_count'].map((part) => name + part) : [name]
}

function instrumentOf(meter: Meter, { type, help: description }: Family, name: string): Observable {
  const dotted = name.replace(/^gyre_/, 'gyre.').replace(/_total$/, '')
  // Histogram components use up-down counters, because a Prometheus exporter would append `_total`
  // to the name of a monotonic counter.
  if (type === 'histogram') return meter.createObservableUpDownCounter(dotted, { description })
  if (type === 'gauge') return meter.createObservableGauge(dotted, { description })
  return meter.createObservableCounter(dotted, { description })
}
