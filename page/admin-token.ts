import { createContext } from 'preact'

/** The admin token that the user has entered to read entities. It is never stored. */
export const AdminToken = createContext({ token: '', setToken(_token: string): void {} })
