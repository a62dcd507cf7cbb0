const SWITCHES = new Map([
  ...['true', 'yes', 'on', '1'].map((word) => [word, true] as const),
  ...['false', 'no', 'off', '0', ''].map((word) => [word, false] as const),
])
/** Unlike a shell, `docker run --env-file` and many dashboards keep the quotes around a value. */
const QUOTED = /^["'`“”„‘’]/

type Flags = Readonly<Record<string, string | boolean | undefined>>

/**
 * Reads each setting from its flag, such as `--key-file`, or else from its environment variable,
 * such as `KEY_FILE`. Spaces and line breaks around a value are ignored, and an invalid value throws.
 */
export class Settings {
  private readonly flags: Flags

  constructor(flags: Flags) {
    this.flags = flags
  }

  text(variable: string): string | undefined {
    const text = this.read(variable)
    this.rejectQuotes(variable, text)
    return text
  }

  /** Returns the name of a cluster or a member. Quotes are valid in a name, but rarely intended. */
  name(variable: string): string | undefined {
    const name = this.read(variable)
    if (QUOTED.test(name ?? ''))
      console.warn(`${variable}: the quotes are part of the name ${name}`)
    return name
  }

  /** Returns the items of a list that is separated by commas or line breaks. */
  list(variable: string): string[] {
    const items = (this.read(variable) ?? '').split(/[,\n]/).map((item) => item.trim())
    for (const item of items) this.rejectQuotes(variable, item)
    return items.filter((item) => item !== '')
  }

  number(variable: string, min: number, max: number): number | undefined {
    const text = this.text(variable)
    if (text === undefined) return undefined
    if (Number(text) >= min && Number(text) <= max) return Number(text)
    throw this.error(variable, `expected a number from ${min} to ${max}, got "${text}"`)
  }

  isOn(variable: string): boolean {
    const text = this.text(variable) ?? ''
    const isOn = SWITCHES.get(text.toLowerCase())
    if (isOn !== undefined) return isOn
    throw this.error(variable, `expected true, false, yes, no, on, off, 1 or 0, got "${text}"`)
  }

  private read(variable: string): string | undefined {
    return (this.flags[flagOf(variable)] ?? process.env[variable])?.toString().trim()
  }

  /** The error omits the value, which may be a secret. */
  private rejectQuotes(variable: string, text = ''): void {
    if (QUOTED.test(text)) throw this.error(variable, 'the value is in quotes; remove them')
  }

  private error(variable: string, problem: string): Error {
    const flag = flagOf(variable)
    return new Error(`${flag in this.flags ? `--${flag}` : variable}: ${problem}`)
  }
}

function flagOf(variable: string): string {
  return variable.toLowerCase().replaceAll('_', '-')
}
