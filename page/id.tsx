/**
 * Ids of up to `MAX_LENGTH` characters are shown in full. A longer id is shortened to its first
 * `BEGIN` and last `END` characters.
 */
const [MAX_LENGTH, BEGIN, END] = [18, 8, 9]

/**
 * Displays a member id. A long id is shortened in the middle, because pod names differ at the end.
 */
export function Id({ id }: { readonly id: string }) {
  const letters = [...id]
  if (letters.length <= MAX_LENGTH) return <bdi>{id}</bdi>
  const short = `${letters.slice(0, BEGIN).join('')}…${letters.slice(-END).join('')}`
  return (
    <bdi title={id}>
      <span aria-hidden="true">{short}</span>
      <span class="unseen">{id}</span>
    </bdi>
  )
}

/** Displays a list of member ids. A long list is reduced to its first three ids and a count. */
export function Ids({ ids }: { readonly ids: readonly string[] }) {
  const shown = ids.length > 4 ? ids.slice(0, 3) : ids
  return (
    <>
      {shown.map((id, at) => (
        <>
          {at > 0 && ', '}
          <Id id={id} />
        </>
      ))}
      {ids.length > shown.length && ` and ${ids.length - shown.length} more`}
    </>
  )
}

interface MessageProps {
  readonly text: string
  readonly ids: readonly string[]
  /** Whether to show ids in full, which is necessary in commands that users may copy. */
  readonly isWhole?: boolean
}

/**
 * Displays a message that contains member ids. Each id is isolated, so that right-to-left
 * characters in it cannot reorder the surrounding text.
 */
export function Message({ text, ids, isWhole = false }: MessageProps) {
  const found = ids.slice(0, 4).map((id) => id.replaceAll(/[^\p{L}\p{N}]/gu, String.raw`\$&`))
  if (found.length === 0) return <>{text}</>
  const parts = text.split(new RegExp(String.raw`(?<=^|[\s(])(${found.join('|')})(?=$|[\s,:)])`))
  return (
    <>
      {parts.map((part, at) =>
        at % 2 === 0 ? part : isWhole ? <bdi>{part}</bdi> : <Id id={part} />,
      )}
    </>
  )
}
