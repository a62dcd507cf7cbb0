import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'

interface ConfirmDialogProps {
  /** The name of the action. */
  readonly name: string
  /** States the effect of the action, and can contain the fields of a form. */
  readonly children: ComponentChildren
  /** Performs the action, and resolves with the text of its result. */
  run(form: FormData): Promise<string>
  /** Receives the result, even if the user has closed the dialog in the meantime. */
  report(result: string): void
  closed(): void
}

/** Runs an action once the user has confirmed it. */
export function ConfirmDialog({ name, children, run, report, closed }: ConfirmDialogProps) {
  const [error, setError] = useState<string>()
  const [isSending, setSending] = useState(false)
  const dialog = useRef<HTMLDialogElement>(null)
  useLayoutEffect(() => dialog.current?.showModal(), [])
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault()
    setSending(true)
    setError(undefined)
    try {
      report(`${name}: ${await run(new FormData(event.target as HTMLFormElement))}.`)
      dialog.current?.close()
    } catch (cause) {
      const { message } = cause as Error
      if (dialog.current?.open) setError(message)
      else report(`${name}: ${message}`)
      setSending(false)
    }
  }
  return (
    <dialog ref={dialog} aria-label={name} onClose={closed}>
      <form onSubmit={(event) => void submit(event)}>
        <h4>{name}?</h4>
        {children}
        {error !== undefined && (
          <p role="alert" class="bad">
            {error}
          </p>
        )}
        <p class="buttons">
          <button type="button" onClick={() => dialog.current?.close()}>
            Go back
          </button>
          <button class="confirm" disabled={isSending}>
            {isSending ? 'Waiting …' : name}
          </button>
        </p>
      </form>
    </dialog>
  )
}
