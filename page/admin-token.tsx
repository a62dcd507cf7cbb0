import { createContext, type Ref } from 'preact'
import { useContext, useEffect, useState } from 'preact/hooks'
import { onRejectedToken } from './data.ts'

interface TokenState {
  /** The admin token that the member has accepted, or an empty string. It is never stored. */
  readonly token: string
  /** Whether the member has since rejected that token, for example after a restart. */
  readonly isExpired: boolean
  setToken(token: string): void
}

/** Shares one admin token between all forms of the page. */
export const AdminToken = createContext<TokenState>({ token: '', isExpired: false, setToken() {} })

/** Holds the value of `AdminToken`, and drops a token once the member rejects it. */
export function useTokenState(): TokenState {
  const [state, setState] = useState({ token: '', isExpired: false })
  useEffect(() => {
    return onRejectedToken((token) => {
      setState((current) => (current.token === token ? { token: '', isExpired: true } : current))
    })
  }, [])
  return { ...state, setToken: (token) => setState({ token, isExpired: false }) }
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
