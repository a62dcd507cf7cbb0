import { readdirSync, readFileSync } from 'node:fs'

/** A piece of JavaScript or TypeScript that a document shows. */
export interface Block {
  /** The document and the line on which the block starts, such as `docs/guides/http.md:8`. */
  readonly where: string
  readonly code: string
  readonly isTyped: boolean
  /** Why it is not run: a comment `<!-- not run: … -->` stands before it. */
  readonly notRun: string | undefined
  /** The name under which the reader is told to save it: it is a whole program. */
  readonly savedAs: string | undefined
  /** Whether it needs real sockets, such as those of a database or an HTTP server. */
  readonly needsSockets: boolean
}

/** The documents that have blocks for users. */
export const DOCUMENTS: readonly string[] = [
  'README.md',
  ...(readdirSync('docs', { recursive: true }) as string[])
    .filter((name) => name.endsWith('.md'))
    .map((name) => `docs/${name.replaceAll('\\', '/')}`),
]

const BLOCK = /^( *)```(js|ts)\n([^]*?)^ *```$/gm
const NOT_RUN = /<!-- not run: (.+) -->\s*$/
/** The last words before a block that is a file: “Save this as `jobs.mjs`”. */
const SAVED = /[Ss]ave this as `([\w.]+)`(?:(?!```)[^])*$/
const SOCKETS =
  /from '(?:node:http|pg|@redis\/client)'|127\.0\.0\.1:8500|\bclient\b|\bevaluate\b|\bsigning\b/

/** All blocks of the documents, in order. */
export const BLOCKS: readonly Block[] = DOCUMENTS.flatMap((name) => {
  const text = readFileSync(name, 'utf8')
  return [...text.matchAll(BLOCK)].map((found): Block => {
    const [, , language, code] = found
    const before = text.slice(0, found.index)
    return {
      where: `${name}:${before.split('\n').length}`,
      code,
      isTyped: language === 'ts',
      notRun: NOT_RUN.exec(before)?.[1],
      savedAs: SAVED.exec(before)?.[1],
      needsSockets: SOCKETS.test(code),
    }
  })
})
