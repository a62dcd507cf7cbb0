const MIN_NODE_MAJOR = 26

/**
 * Throws on a Node.js that is too old. npm only warns about `engines`, so such a program would
 * otherwise start, store data, and fail at the first missing function.
 */
export function requireSupportedNode(): void {
  // The playground runs in a browser, which has no `process`.
  const { node, bun, deno } = Reflect.get(globalThis, 'process')?.versions ?? {}
  // Bun and Deno report a version of Node.js that does not describe their features.
  if (bun !== undefined || deno !== undefined) return
  if (Number.parseInt(node) < MIN_NODE_MAJOR) {
    throw new Error(
      `gyre requires Node.js ${MIN_NODE_MAJOR} or later, but this is Node.js ${node}; upgrade Node.js, or keep gyre 0.9`,
    )
  }
}
