import { formatMs, formatRate } from './data.ts'
import type { TypeSummary } from './entity-figures.ts'
import { Table } from './table.tsx'

const KINDS = [
  { label: 'method', caption: 'Methods', title: 'Method', runs: 'Calls' },
  { label: 'task', caption: 'Task runs', title: 'Task', runs: 'Runs' },
] as const

/** Shows the figures of each method and task of a type. The code that takes the most time comes first. */
export function TypeCode({ summary }: { readonly summary: TypeSummary }) {
  return (
    <>
      {KINDS.map(({ label, caption, title, runs }) => {
        const [count, failures, durations] = [runs, 'Failures', 'Ms'].map((end) => label + end)
        const load = (of: TypeSummary): number => {
          return (of.rate(count) ?? 0) * (of.latency(durations)?.mean ?? 0)
        }
        const rows = summary
          .byLabel(label)
          .toSorted(([, a], [, b]) => load(b) - load(a) || b.total(count) - a.total(count))
        const columns = [title, `${runs}/s`, 'Errors/s', 'Mean', 'p99', `${runs}, total`]
        return (
          rows.length > 0 && (
            <div class="compact broad" key={label}>
              <Table caption={caption} columns={[...columns, 'Errors, total']}>
                {rows.map(([name, of]) => (
                  <tr key={name}>
                    <th scope="row">
                      <bdi>{name}</bdi>
                    </th>
                    <td>{formatRate(of.rate(count))}</td>
                    <td class={of.rate(failures) ? 'bad' : ''}>{formatRate(of.rate(failures))}</td>
                    <td>{formatMs(of.latency(durations)?.mean)}</td>
                    <td>{formatMs(of.latency(durations)?.p99, '≤ ')}</td>
                    <td>{of.total(count).toLocaleString()}</td>
                    <td>{of.total(failures).toLocaleString()}</td>
                  </tr>
                ))}
              </Table>
            </div>
          )
        )
      })}
    </>
  )
}
