/**
 * Returns a copy of the start of a text. V8 represents the result of `slice` as a view, which keeps the
 * whole original alive. A short text is copied too, because it can itself be such a view.
 */
export function truncate(text: string, maxLength: number): string {
  // Slicing a concatenation makes V8 copy its characters into a new string first.
  return ` ${text.slice(0, maxLength)}`.slice(1)
}
