/**
 * Declares the Node-only method that the library uses, which the browser's `Performance` type
 * lacks.
 */
interface Performance {
  eventLoopUtilization?(): { readonly active: number }
}
