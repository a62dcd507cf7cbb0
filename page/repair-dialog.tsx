import { useContext, useState } from 'preact/hooks'
import { AdminToken } from './admin-token.tsx'
import { ConfirmDialog } from './confirm-dialog.tsx'
import { type Details, type Repair, stateTextOf } from './entity-data.ts'
import { describeRepair, encodeRepair } from './entity-repairs.ts'
import { post } from './entity-route.ts'

interface RepairDialogProps {
  readonly details: Details
  readonly repair: Repair
  /** Receives the result, even if the user has closed the dialog in the meantime. */
  report(result: string): void
  closed(): void
}

/** States the effect of a repair, and runs the repair once the user has confirmed it. */
export function RepairDialog({ details, repair, report, closed }: RepairDialogProps) {
  const { token } = useContext(AdminToken)
  const [original] = useState(details)
  const { name, effect } = describeRepair(repair)
  const run = async (form: FormData): Promise<string> => {
    const body = encodeRepair(original, repair, form)
    const { changed } = await post<{ changed: boolean }>('entities/repair', body, token)
    return changed ? 'done' : 'there was nothing to change'
  }
  return (
    <ConfirmDialog name={name} run={run} report={report} closed={closed}>
      <p>
        Entity{' '}
        <b>
          <bdi>{details.key}</bdi>
        </b>{' '}
        of type{' '}
        <b>
          <bdi>{details.type}</bdi>
        </b>
      </p>
      {repair.call && (
        <p>
          <code>{repair.call}</code>
        </p>
      )}
      <p>{effect}</p>
      {repair.action === 'replace' && <StateFields original={original} current={details} />}
    </ConfirmDialog>
  )
}

/** The version starts as the stored one, so that an edited old state is still migrated. */
function StateFields({ original, current }: Readonly<Record<'original' | 'current', Details>>) {
  const { ownerVersion, version = ownerVersion, encodedState, unreadable } = original
  const text = stateTextOf(original)
  return (
    <>
      <label>
        {encodedState === undefined ? 'New state as JSON' : "New state as the codec's text"}
        <textarea name="state" rows={12} required spellcheck={false} defaultValue={text} />
      </label>
      <label>
        Version of this state{' '}
        <input
          name="version"
          type="number"
          required
          min={1}
          max={ownerVersion}
          defaultValue={`${version}`}
        />{' '}
        <span class="quiet">The code has version {ownerVersion}, and migrates a lower one.</span>
      </label>
      {unreadable && <p class="busy">Everything else in the unreadable record is lost.</p>}
      {stateTextOf(current) !== text && (
        <p role="alert" class="busy">
          The state has changed since you started editing. That change would be lost.{' '}
          <label>
            <input name="overwrite" type="checkbox" /> Overwrite that change
          </label>
        </p>
      )}
    </>
  )
}
