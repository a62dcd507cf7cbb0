import { jsonLine, printable } from '../../base/utf8.js'
import type { SeenPacket } from '../../cluster/index.js'
import { parse, parseFlags, UsageError, type Flags, type Terminal } from '../../terminal/index.js'
import { PLACE_FLAGS, PLACE_HELP, Page, placeIn } from './page-client.js'
import { VERBS, type Verb } from './verbs.js'

const SHARED = {
  ...PLACE_FLAGS,
  'token-file': { type: 'string' },
  'operator-file': { type: 'string' },
  json: { type: 'boolean', default: false },
} as const satisfies Flags

const SHARED_HELP = `${PLACE_HELP.replace('its own port or that', 'the port')}
  --token-file FILE     its token, for all that acts or reads values
  --operator-file FILE  with identities: the operator's secret, to forget a member
  --json                JSON instead of lines`

/** The help of one of these commands. */
export function helpOf(name: string): string {
  const { takes, says, flagsSay = [] } = VERBS[name]
  const own = flagsSay.map((line) => `  ${line}\n`).join('')
  return `gyre ${name}${takes && ` ${takes}`} — ${says}\n\n${own}${SHARED_HELP}`
}

/** Runs one of the commands that ask a member over its page. Resolves with the exit code. */
export async function operate(
  name: string,
  args: readonly string[],
  terminal: Terminal,
): Promise<number> {
  const verb = VERBS[name]
  const { values, positionals } = parse(args, { ...SHARED, ...verb.flags })
  const given = { args: named(name, verb, positionals), flags: values }
  const page = new Page({ url: placeIn(values), tokenFile: values['token-file'] })
  if (page.isOverheard && values['token-file'] !== undefined) {
    const { host } = page
    const way = `ssh -L 9700:${host} HOST`
    terminal.err(`the token goes to ${host} unencrypted: better ask localhost:9700 over '${way}'`)
  }
  const told = await verb.run(page, given)
  // Whoever has a GYRE_PAGE of yesterday sees it.
  const answer = told === 'done' && !values.json ? `done at ${page.host}` : told
  const lines = values.json ? [jsonOf(verb, answer)] : linesOf(verb, answer)
  for (const line of lines) terminal.out(line)
  return (verb.isFailure as ((answer: unknown) => boolean) | undefined)?.(answer) ? 1 : 0
}

export const MONITOR_HELP: string = `gyre monitor — what happens in the cluster, as it happens, until Ctrl-C

  --packets             also what the member sends and receives, decoded: at most 100 a second
${SHARED_HELP}`

/** `gyre monitor`. Resolves with the exit code. */
export async function monitor(args: readonly string[], terminal: Terminal): Promise<number> {
  const flags = { ...SHARED, packets: { type: 'boolean', default: false } } as const
  const values = parseFlags(args, flags)
  const page = new Page({ url: placeIn(values), tokenFile: values['token-file'] })
  const path = values.packets ? 'events?packets' : 'events'
  await page.events(path, terminal.interrupted, (event, data) => {
    const { at, by, ...rest } = JSON.parse(data) as Record<string, string>
    if (values.json) return terminal.out(jsonLine({ event, at, by, ...rest }))
    const details = Object.entries(rest).map(([name, value]) => `${name} ${value}`)
    const isPacket = event === 'packet'
    const line = isPacket ? packetLine(rest as never) : `${event}: ${details.join(', ')}`
    terminal.out(printable(`${at.slice(11, 23)} ${by} ${line}`))
  })
  return 0
}

/** A packet in one line: `→ 10.0.0.5:7946 ping 17 of api-2, 48 bytes; api-3 suspect (12)`. */
function packetLine(packet: SeenPacket): string {
  const { sent, peer, kind, sequence, target, about, bytes, news, skipped } = packet
  const words = [sent ? '→' : '←', peer, kind, sequence, target && `of ${target}`, about]
  const line = `${words.filter((word) => word !== undefined).join(' ')}, ${bytes} bytes`
  const told = news.map(({ member, state, incarnation }) => `${member} ${state} (${incarnation})`)
  const left = skipped > 0 ? [`${skipped} more before it`] : []
  return [line, ...told, ...left].join('; ')
}

function jsonOf({ isSaved = false }: Verb, answer: unknown): string {
  const text = jsonLine(answer)
  if (!isSaved) return text
  return text.replace(/[^ -~]/g, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`)
}

/** A text of several lines is a document, such as the metrics. */
function linesOf(verb: Verb, answer: unknown): readonly string[] {
  if (typeof answer === 'string') return answer.split('\n').map(printable)
  const lines = verb.lines as (answer: unknown) => readonly string[]
  return lines(answer).map(printable)
}

/** Gives positional arguments the names that the help has for them. @throws UsageError */
function named(
  name: string,
  { takes, advice }: Verb,
  given: readonly string[],
): Record<string, string> {
  const names = takes.split(' ').filter(Boolean)
  const needed = names.filter((one) => !one.startsWith('['))
  if (given.length < needed.length || given.length > names.length) {
    const help = given.length > 0 && given.length < needed.length ? advice?.(...given) : undefined
    const got = `got '${given.join(' ')}'${help === undefined ? '' : `: ${help}`}`
    throw new UsageError(`${name}: expected ${takes || 'no argument'}, ${got}`)
  }
  return Object.fromEntries(given.map((text, i) => [names[i].replace(/[[\]]/g, ''), text]))
}
