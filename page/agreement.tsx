import type { AgreementReport } from './data.ts'
import { Id, Ids } from './id.tsx'

/** Maximum number of members that get a column in the comparison table. */
const COLUMNS = 30

/**
 * Shows whether all members have the same view of the cluster, and a table of the differences if
 * they do not.
 */
export function Agreement({ agreed: { views, silent } }: { readonly agreed: AgreementReport }) {
  const told = views.flatMap(({ observers, states }) => (states ? [{ observers, states }] : []))
  const ids = [...new Set(told.flatMap(({ states }) => Object.keys(states)))].toSorted()
  // Treat an unknown member as faulty, because a member that joined after a crash has never seen
  // the crashed member.
  const seen = (state: string = 'faulty'): string => state
  const disputed = ids.filter((id) => new Set(told.map(({ states }) => seen(states[id]))).size > 1)
  return (
    <section class="card">
      <h2>Agreement</h2>
      <p role="status" class={views.length === 1 ? 'fine' : 'busy'}>
        {views.length === 1
          ? `All ${views[0].observers.length} responding members have the same view.`
          : `Members have ${views.length} different views. Either an update is still propagating or the network is partitioned.`}
        {silent.length > 0 && (
          <>
            {' '}
            No response from <Ids ids={silent} />.
          </>
        )}
      </p>
      {disputed.length > 0 && (
        <div class="scroll">
          <table>
            <thead>
              <tr>
                <th scope="col">Seen by</th>
                {disputed.slice(0, COLUMNS).map((id) => (
                  <th scope="col">
                    <Id id={id} />
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {told.map(({ observers, states }) => (
                <tr>
                  <th scope="row">
                    <Ids ids={observers} />
                  </th>
                  {disputed.slice(0, COLUMNS).map((id) => (
                    <td class={states[id]}>{states[id] ?? 'unknown'}</td>
                  ))}
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
      {disputed.length > COLUMNS && (
        <p>Views also differ on {disputed.length - COLUMNS} more members.</p>
      )}
    </section>
  )
}
