import { useState } from 'preact/hooks'
import { TokenInput, tokenIn } from './admin-token.tsx'
import { AccessDenied, logIn } from './data.ts'

interface LoginProps {
  readonly denial: AccessDenied
  onLogin(token: string): void
}

/** Replaces the page while the member does not show its status to this browser. */
export function Login({ denial, onLogin }: LoginProps) {
  const [error, setError] = useState<string>()
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault()
    const token = tokenIn(event)
    try {
      await logIn(token)
      onLogin(token)
    } catch (cause) {
      const { message } = cause as Error
      setError(cause instanceof AccessDenied ? 'The token is invalid.' : message)
    }
  }
  return (
    <main class="card">
      <h1>The status is not public</h1>
      {denial.acceptsToken ? (
        <form onSubmit={(event) => void submit(event)}>
          <label>
            Admin token <TokenInput />
          </label>
          <button>Show status</button>
          <output class="bad">{error}</output>
        </form>
      ) : (
        <p role="status">The request was denied: {denial.message}</p>
      )}
    </main>
  )
}
