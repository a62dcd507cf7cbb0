import { SourceMap } from 'node:module'
import { dirname, resolve } from 'node:path'
import { sourceUrl } from './source-files.js'

/** Maps positions in a bundle to positions in its sources. Lines and columns start at 1. */
export class BundlePositions {
  private readonly name: string
  private readonly pattern: RegExp
  /** Parsing is costly, and most runs never need the map. */
  private map: SourceMap | string

  constructor(name: string, map: string) {
    this.name = name
    this.map = map
    this.pattern = new RegExp(`${RegExp.escape(sourceUrl(name))}:(\\d+):(\\d+)`, 'g')
  }

  find(line: number, column: number): [file: string, line: number, column: number] | undefined {
    if (typeof this.map === 'string') this.map = new SourceMap(JSON.parse(this.map))
    const found = this.map.findEntry(line - 1, column - 1)
    if (!('originalSource' in found)) return undefined
    const file = resolve(dirname(this.name), found.originalSource)
    return [file, found.originalLine + 1, found.originalColumn + 1]
  }

  /** Replaces all positions in a text, such as a stack. */
  locate(text: string): string {
    return text.replaceAll(
      this.pattern,
      (whole, line, column) => this.find(Number(line), Number(column))?.join(':') ?? whole,
    )
  }
}
