import { existsSync, readFileSync } from 'node:fs'

/** Returns the anchors that GitHub generates for the headings of a Markdown file. */
function anchorsOf(file: string): string[] {
  const prose = readFileSync(file, 'utf8').replaceAll(/^(`{3,})[^]*?^\1$/gm, '')
  return [...prose.matchAll(/^#+ (.+)$/gm)].map(([, heading]) => {
    return heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-')
  })
}

/**
 * Whether a reference of the form `path` or `path#anchor` points to a file or heading that does not
 * exist.
 */
export function isDead(reference: string): boolean {
  const [path, anchor] = reference.split('#')
  if (!existsSync(path)) return true
  return anchor !== undefined && !(path.endsWith('.md') && anchorsOf(path).includes(anchor))
}
