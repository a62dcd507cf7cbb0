import type { AdapterStatus, Status } from './data.ts'
import { Id } from './id.tsx'

/** The measurements that indicate a problem unless they are 0. */
const WARNINGS = [
  'slotsWithoutBackup',
  'slotsWaiting',
  'slotsLost',
  'possibleLosses',
  'stalledBackups',
]

/** Converts `slotsWithoutBackup` to `Slots without backup`. */
function labelOf(name: string): string {
  const words = name.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`)
  return `${words[0].toUpperCase()}${words.slice(1)}`
}

function Figures({ report: { gauges, counters, histograms } }: { readonly report: AdapterStatus }) {
  return (
    <dl class="figures">
      {Object.entries({ ...gauges, ...counters }).map(([key, value]) => (
        <div class={value > 0 && WARNINGS.includes(key) ? 'bad' : ''}>
          <dt>{labelOf(key)}</dt>
          <dd>{value.toLocaleString()}</dd>
        </div>
      ))}
      {Object.entries({ ...histograms }).map(([key, { count, sum }]) => (
        <div>
          <dt>{labelOf(key.replace(/Ms$/, ''))} time, mean</dt>
          <dd>{count === 0 ? '–' : `${(sum / count).toFixed(1)} ms`}</dd>
        </div>
      ))}
    </dl>
  )
}

/** Shows the measurements that adapters, such as `gyre/entities`, report on this member. */
export function Adapters({ status: { id, adapters = [] } }: { readonly status: Status }) {
  return (
    <>
      {adapters.map((report) => (
        <section class="card" key={`${report.adapter} ${report.name}`}>
          <h2>
            {labelOf(report.adapter)} <bdi>{report.name}</bdi>
          </h2>
          <p class="quiet">
            On <Id id={id} /> only. Totals and means are since the member started.
          </p>
          <Figures report={report} />
        </section>
      ))}
    </>
  )
}
