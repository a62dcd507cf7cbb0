import type TypeScript from 'typescript'

/** A doc comment, split into its description and its tags. */
export interface DocComment {
  /** The description as Markdown. It is empty if the declaration has no doc comment. */
  readonly text: string
  /** The text of each tag, by the tag's name without the `@`. Repeated tags are joined. */
  readonly tags: Readonly<Record<string, string | undefined>>
}

/** Reads the doc comment that precedes a declaration. */
export function docCommentOf(declaration: TypeScript.Node): DocComment {
  const trivia = declaration.getFullText().slice(0, declaration.getLeadingTriviaWidth())
  const source = trivia.match(/\/\*\*[^]*?\*\//g)?.at(-1) ?? ''
  const body = source.replaceAll(/^\/\*\*|\*\/$/g, '').replaceAll(/^ *\* ?/gm, '')
  const [text, ...tags] = body.split(/(?<=^|\s)@(?=[a-z]+(?:\s|$))/)
  const texts: Record<string, string> = {}
  for (const tag of tags) {
    const [name, ...words] = linkDocuments(tag).trim().split(/\s+/)
    texts[name] = (name in texts ? `${texts[name].replace(/\.$/, '')}; ` : '') + words.join(' ')
  }
  return { text: linkDocuments(text.trim()), tags: texts }
}

/** Turns the short form of a range, "Range 1…8", into a sentence. */
export function spellOutRange(text: string): string {
  return text.replace(/Range\s([\d,.]+)…/, 'The range is $1 to ')
}

/** Turns paths such as docs/tutorial.md into links that work from the pages in docs/reference. */
function linkDocuments(text: string): string {
  return text.replaceAll(/(?<![\w/`])docs\/([\w./-]+\.(?:md|json))(#[\w-]+)?/g, '[$1](../$1$2)')
}
