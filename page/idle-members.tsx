import { keptRings } from '../lib/base/status/status-caveats.ts'
import { isWithdrawn, type Pages, type Status } from './data.ts'
import { Id, Ids } from './id.tsx'

/** Maximum number of withdrawn peers that are described. The member table marks all of them. */
const MAX_PEERS = 4

function Rings({ names }: { readonly names: readonly string[] }) {
  return (
    <>
      {names.length > 1 ? 'rings' : 'ring'} <Ids ids={names} />
    </>
  )
}

/** Explains why this member gets no slots, and lists the peers that have withdrawn. */
export function IdleMembers({ status, pages }: { readonly status: Status; readonly pages: Pages }) {
  const peers = status.members.filter((one) => isWithdrawn(one) && one.id !== status.id)
  const kept = keptRings(status.rings)
  if (status.idle === undefined && peers.length + kept.length === 0) return null
  return (
    <div class="more">
      {kept.length > 0 && (
        <p>
          <b>
            No host can take the slots of <Rings names={kept} />
          </b>
          , so their owners keep serving them.
        </p>
      )}
      {status.idle?.map(({ rings, message }) => (
        <p>
          <b>
            No slots of <Rings names={rings} /> are assigned to this member
          </b>
          , because {message}.
        </p>
      ))}
      {peers.slice(0, MAX_PEERS).map(({ id, withdrawnFrom = [] }) => (
        <p>
          <b>
            <Id id={id} /> has withdrawn from <Rings names={withdrawnFrom} />
          </b>
          , so no slots are assigned to it. For the cause,{' '}
          {id in pages && (
            <>
              open <a href={pages[id]}>its status page</a> or{' '}
            </>
          )}
          run <code>gyre status --all</code>.
        </p>
      ))}
    </div>
  )
}
