import { formatMs, type LabelledFigures, type Status } from './data.ts'
import { FAILURES } from './entity-figures.ts'
import { Id } from './id.tsx'

/** The measurements that indicate a problem unless they are 0. */
export const WARNINGS: readonly string[] = [
  ...Object.values(FAILURES).map(([gauge]) => gauge),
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

interface Figure {
  /** The name in camel case, from which the label is derived. */
  readonly name: string
  readonly suffix?: string
  readonly text: string
  readonly isBad?: boolean
}

export function Figures({ figures }: { readonly figures: readonly Figure[] }) {
  return (
    <dl class="figures">
      {figures.map(({ name, suffix, text, isBad }) => (
        <div class={isBad ? 'bad' : ''}>
          <dt>
            {labelOf(name)}
            {suffix}
          </dt>
          <dd>
            <bdi>{text}</bdi>
          </dd>
        </div>
      ))}
    </dl>
  )
}

function figuresOf({ gauges, counters, histograms }: Omit<LabelledFigures, 'labels'>): Figure[] {
  const counts = Object.entries({ ...gauges, ...counters }).map(([name, value]) => {
    return { name, text: value.toLocaleString(), isBad: value > 0 && WARNINGS.includes(name) }
  })
  const durations = Object.entries({ ...histograms }).map(([name, { count, sum }]) => {
    const text = formatMs(count === 0 ? undefined : sum / count)
    return { name: name.replace(/Ms$/, ''), suffix: ' time, mean', text }
  })
  return [...counts, ...durations]
}

interface AdaptersProps {
  readonly status: Status
  /** The entity types that the view of the whole cluster shows instead. */
  readonly types: readonly string[]
}

/** Shows the measurements that adapters report on this member. */
export function Adapters({ status: { id, adapters = [] }, types }: AdaptersProps) {
  const reports = adapters.filter(
    ({ adapter, name }) =>
      adapter !== 'schedules' && (adapter !== 'entities' || !types.includes(name)),
  )
  return (
    <>
      {reports.map((report) => (
        <section class="card" key={`${report.adapter} ${report.name}`}>
          <h2>
            {labelOf(report.adapter)} <bdi>{report.name}</bdi>
          </h2>
          <p class="quiet">
            On <Id id={id} /> only. Totals and means are since the member started.
          </p>
          <Figures figures={figuresOf(report)} />
          {report.labelled?.map((figures) => (
            <>
              <h3>
                <bdi>
                  {Object.entries(figures.labels)
                    .map(([label, value]) => `${labelOf(label)} ${value}`)
                    .join(', ')}
                </bdi>
              </h3>
              <Figures figures={figuresOf(figures)} />
            </>
          ))}
        </section>
      ))}
    </>
  )
}
