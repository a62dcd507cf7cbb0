import { ADMIN_COMMANDS } from '../../lib/cli/admin/admin-commands.js'
import { run } from '../../lib/cli/dispatch.js'
import type { Terminal } from '../../lib/terminal/index.js'
import { simCommand } from '../../sim/command/command.js'
import { blocks, code, codeList, sentence } from './markdown.js'

/** Returns the output of `gyre help`, or of `gyre help COMMAND` if a command is given. */
async function helpText(command?: string): Promise<string> {
  const lines: string[] = []
  const print = (line: string): void => void lines.push(line)
  const { signal } = new AbortController()
  const terminal: Terminal = {
    out: print,
    err: print,
    redraw() {},
    columns: 0,
    interrupted: signal,
  }
  // The dispatcher would load the simulator from dist/, which may be missing or out of date.
  if (command === 'sim') await simCommand(['--help'], terminal)
  else await run(command === undefined ? ['help'] : ['help', command], terminal)
  return lines.join('\n')
}

function textBlock(lines: readonly string[]): string {
  const text = lines.join('\n').replaceAll(/^\n+|\n+$/g, '')
  return text === '' ? '' : `\`\`\`text\n${text}\n\`\`\``
}

/** Splits help text into its paragraphs and flags, each together with its continuation lines. */
function entriesOf(help: string): string[] {
  return help.split(/\n(?! {8})/)
}

/** Formats the help of one command, without the entries that are listed in `shared`. */
function formatCommand(name: string, help: string, shared: readonly string[]): string {
  const [headline, ...entries] = entriesOf(help)
  const [usage, summary] = headline.split(' — ')
  return blocks(
    `### gyre ${name}`,
    `${code(usage)} · ${sentence(summary)}`,
    textBlock(entries.filter((entry) => !shared.includes(entry))),
  )
}

/** Names the flags that a general command shares with the admin commands. */
function linkSharedFlags(help: string, shared: readonly string[]): string {
  const flags = entriesOf(help)
    .filter((entry) => shared.includes(entry))
    .map((entry) => entry.trim().split(' ')[0])
  if (flags.length === 0) return ''
  return `The command also accepts the [admin flags](#admin-commands) ${codeList(flags)}.`
}

export async function cliPage(): Promise<string> {
  const names = [...(await helpText()).matchAll(/^ +gyre ([a-z]+)/gm)].map(([, name]) => name)
  const helps = await Promise.all(names.map(async (name) => [name, await helpText(name)] as const))
  const general = helps.filter(([name]) => !Object.hasOwn(ADMIN_COMMANDS, name))
  const admin = helps.filter(([name]) => Object.hasOwn(ADMIN_COMMANDS, name))
  const sharedFlags = entriesOf(admin[0][1]).filter((entry) => {
    return entry !== '' && admin.every(([, help]) => entriesOf(help).includes(entry))
  })
  return blocks(
    '# Command line',
    `This page contains the help for every \`gyre\` command, which you can also print with \`gyre help COMMAND\`. In a project
that has gyre installed, run the commands as \`npx gyre\`.`,
    '## Exit codes',
    `A command exits with 0 if it succeeds, with 64 if its arguments are invalid, and with 1 if it fails for another reason.
An error is printed on standard error as one line, which includes the [error code](errors.md) if there is one. Commands
that have other exit codes list them in their help.`,
    '## General commands',
    ...general.map(([name, help]) => {
      return blocks(formatCommand(name, help, sharedFlags), linkSharedFlags(help, sharedFlags))
    }),
    '## Admin commands',
    'These commands use the [admin server](admin-api.md) of a running member. They all accept the following flags:',
    textBlock(sharedFlags),
    ...admin.map(([name, help]) => formatCommand(name, help, sharedFlags)),
  )
}
