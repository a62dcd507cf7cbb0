import { createContext, type Ref } from 'preact'
import { useContext, useEffect, useState } from 'preact/hooks'
import { REQUEST_TIMEOUT_MS, onRejectedToken, send } from './data.ts'

interface TokenState {
  /** The admin token that the member has accepted, or an empty string. It is never stored. */
  readonly token: string
  /** Whether the member has since rejected that token, for example after a restart. */
  readonly isExpired: boolean
  /** Whether the member has no admin token, so that asking for one would be futile. */
  readonly isMissing?: boolean
  setToken(token: string): void
}

/** Shares one admin token between all forms of the page. */
export const AdminToken = createContext<TokenState>({ token: '', isExpired: false, setToken() {} })

/** Holds the value of `AdminToken`, and drops a token once the member rejects it. */
export function useTokenState(isConnected: boolean): TokenState {
  const [isMissing, setMissing] = useState(false)
  // A member with a token responds with 401. A member can gain a token when it restarts.
  useEffect(() => {
    if (!isConnected) return
    send('tasks/rules', undefined, REQUEST_TIMEOUT_MS).then(
      ({ status }) => setMissing(status === 403),
      () => {},
    )
  }, [isConnected])
  const [state, setState] = useState({ token: '', isExpired: false })
  useEffect(() => {
    return onRejectedToken((token) => {
      setState((current) => (current.token === token ? { token: '', isExpired: true } : current))
    })
  }, [])
  return { ...state, isMissing, setToken: (token) => setState({ token, isExpired: false }) }
}

/** A browser cannot send other characters in a header. */
const UNSENDABLE = /[^ -\u00ff]/u

/** The field for the admin token. The browser does not submit its form while the token is invalid. */
export function TokenInput({ inputRef }: { readonly inputRef?: Ref<HTMLInputElement> }) {
  const check = (field: HTMLInputElement): void => {
    const [character] = UNSENDABLE.exec(field.value.trim()) ?? []
    const problem = `A token cannot contain the character ${character}. Copy the token from its file again.`
    field.setCustomValidity(character === undefined ? '' : problem)
  }
  return (
    <input
      ref={inputRef}
      name="token"
      type="password"
      autocomplete="off"
      required
      onInput={(event) => check(event.currentTarget)}
    />
  )
}

/** Replaces a form that would ask for the token. */
export function NoTokenNote({ subject }: { readonly subject: string }) {
  return (
    <p class="quiet">
      {subject} are not available, because this member has no admin token. To enable them, start the
      member with <code>tokenFile</code> (<code>--token-file</code>).
    </p>
  )
}

/** Explains why a form asks for the token again. */
export function ExpiryNote() {
  const { isExpired } = useContext(AdminToken)
  return isExpired ? (
    <span class="busy">The member no longer accepts the previous token.</span>
  ) : null
}

/** Returns the token in the `TokenInput` of a submitted form. */
export function tokenIn({ target }: Event): string {
  return String(new FormData(target as HTMLFormElement).get('token')).trim()
}
