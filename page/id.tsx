/** Letters that an id may have, and how many are left of a longer one, at its begin and end. */
const [MAX_LENGTH, BEGIN, END] = [18, 8, 9]

/** An id, cut in the middle if it is long: names of pods differ at their ends. */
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

/** Ids, the first of many. */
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
  /** Whether ids stay whole: people copy commands. */
  readonly isWhole?: boolean
}

/** A sentence of the member's, in which these ids may be: their letters must not turn the others round. */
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
