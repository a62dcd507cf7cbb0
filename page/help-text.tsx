import { Message } from './id.tsx'

const NAME = '(?:entities|tasks|queues) [a-z-]+|status|links|forget|drain|weight|keygen|doctor'
/** An argument is a word that the shell would accept, unless the word continues the sentence. */
const ARGUMENT = String.raw`'[^']*'(?:\\''[^']*')*|(?!(?:and|or|if|to|with|finds)\s)[^\s,;\`)]+`
const COMMAND = new RegExp(String.raw`\`?\b(gyre (?:${NAME})\b(?: (?:${ARGUMENT}))*)\`?`)

/** Displays the advice for a problem, and sets its commands apart. */
export function HelpText({
  text,
  ids,
}: {
  readonly text: string
  readonly ids: readonly string[]
}) {
  return (
    <>
      {text.split(COMMAND).map((part, at) => {
        const message = <Message text={part} ids={ids} isWhole />
        return at % 2 === 0 ? message : <code>{message}</code>
      })}
    </>
  )
}
