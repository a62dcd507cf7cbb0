import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { parseAllDocuments } from 'yaml'

/** Returns a Markdown file, or the section that follows a `#` in `source`, as in `page.md#Render`. */
function textOf(source: string): string {
  const [file, heading] = source.split('#')
  const text = readFileSync(file, 'utf8')
  if (heading === undefined) return text
  return text.split(/^##+ /m).find((section) => section.startsWith(`${heading}\n`))!
}

/** Returns the code blocks of a Markdown file or section that are written in one language. */
export function blocksIn(file: string, language: string): string[] {
  const block = new RegExp(`^ *\`\`\`${language}\\n([^]*?)^ *\`\`\`$`, 'gm')
  return [...textOf(file).matchAll(block)].map(([, code]) => code)
}

/** Returns the section of the manual that has the settings for a platform. */
export function sectionOf(platform: string): string {
  const page = platform === 'systemd' ? 'deployment' : 'platforms/docker'
  return `docs/operations/${page}.md#${platform}`
}

/** Returns the documents in a YAML file, or in the YAML blocks of a Markdown file. */
export function documentsIn(file: string): any[] {
  const texts = file.includes('.md') ? blocksIn(file, 'yaml') : [readFileSync(file, 'utf8')]
  return texts
    .flatMap((text) => parseAllDocuments(text, { merge: true }))
    .map((document) => {
      if (document.errors.length > 0) throw document.errors[0]
      return document.toJS()
    })
}

/** Returns the YAML and Markdown files of the repository that have a line matching `pattern`. */
export function filesWith(pattern: string): string[] {
  const args = ['grep', '--untracked', '-lE', pattern, '--', '*.yaml', '*.yml', '*.md']
  return execFileSync('git', args, { encoding: 'utf8' }).trim().split('\n')
}
