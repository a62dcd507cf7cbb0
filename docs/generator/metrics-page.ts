import { readFileSync } from 'node:fs'
import { FAMILIES, type Family } from '../../lib/observe/metrics.js'
import type { Cluster } from '../../lib/index.js'
import { code, codeList, listItem } from './markdown.js'

const HISTOGRAM = { atMost: [], sum: 0, count: 0 }

/** Returns measurements that have one listed name, and the same value under every other name. */
function everyName(value: unknown): object {
  return new Proxy({ other: value }, { get: () => value })
}

/**
 * A fake cluster member that provides a sample of every metric. The label names are read from these
 * samples.
 */
const SAMPLE_CLUSTER = {
  id: 'a',
  stats: {},
  members: [{ id: 'b', outlier: {}, rings: [] }],
  faults: [{ code: 'NO_STREAMS', member: 'b' }],
  metrics: {
    gauges: {},
    histograms: { roundTripMs: HISTOGRAM, lateMs: HISTOGRAM, suspicionMs: HISTOGRAM },
  },
  status: () => ({
    software: {},
    adapters: ['entities', 'other'].map((adapter) => ({
      adapter,
      name: 'carts',
      gauges: everyName(0),
      counters: everyName(0),
      histograms: everyName(HISTOGRAM),
      labelled: ['method', 'task', 'schedule'].map((label) => ({
        labels: { [label]: 'add' },
        gauges: everyName(0),
        counters: everyName(0),
        histograms: everyName(HISTOGRAM),
      })),
    })),
    members: [{ id: 'b', state: 'faulty' }],
    troubles: [{ code: 'ALONE' }],
    rings: [
      {
        name: 'jobs',
        slots: 1,
        unowned: 0,
        moving: 0,
        conflicts: 0,
        runningKeys: 0,
        shares: [{ id: 'a', owned: 1, due: 1, load: 1, version: 1, markedSlots: 0 }],
        moves: { acquired: { join: 1 }, released: { moved: 1 } },
      },
    ],
  }),
} as unknown as Cluster

function formatMetric({ name, type, help, samples }: Family): string {
  const labels = Object.keys(samples(SAMPLE_CLUSTER)[0].labels).filter((label) => label !== 'le')
  const labelled = labels.length === 0 ? '' : `, labelled by ${codeList(labels)}`
  return listItem(`**${code(name)}** (${type}${labelled}) · ${help}`)
}

/** Replaces the list of metrics in the page. The rest of the page is written by hand. */
export function metricsPage(): string {
  return readFileSync('docs/reference/metrics.md', 'utf8').replace(
    /(?<=<!-- Start of the generated list.*\n)[^]*(?=<!-- End of the generated list)/,
    () => `\n${FAMILIES.map(formatMetric).join('\n')}\n\n`,
  )
}
