/** Formats text as inline code. */
export function code(text: string): string {
  return text.includes('`') ? `\`\` ${text} \`\`` : `\`${text}\``
}

/** Formats names as inline code, in a list such as "a, b and c". */
export function codeList(names: readonly string[]): string {
  return new Intl.ListFormat('en-GB').format(names.map(code))
}

/** Joins Markdown blocks with blank lines, and skips the empty blocks. */
export function blocks(...parts: readonly string[]): string {
  return parts.filter((part) => part !== '').join('\n\n')
}

/** Formats a list item. The text may contain several paragraphs or a nested list. */
export function listItem(text: string): string {
  return `- ${text.replaceAll(/\n(?=.)/g, '\n  ')}`
}

export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  return [head, head.map(() => '---'), ...rows]
    .map((cells) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`)
    .join('\n')
}

/** Formats a link to a heading on the same page. The heading must be plain words. */
export function headingLink(heading: string): string {
  return `[${heading}](#${heading.toLowerCase().replaceAll('.', '').replaceAll(' ', '-')})`
}

/** Formats a list of links to headings on the same page. */
export function contents(headings: readonly string[]): string {
  return headings.map((heading) => `- ${headingLink(heading)}`).join('\n')
}

/** Capitalises a phrase and ends it with a full stop, unless it already has one. */
export function sentence(phrase: string): string {
  return phrase.replace(/^./, (first) => first.toUpperCase()).replace(/\.?$/, '.')
}
