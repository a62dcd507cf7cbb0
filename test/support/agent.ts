import { spawn, type ChildProcess } from 'node:child_process'
import { createInterface } from 'node:readline'
import type { Test } from 'tap'
import './children.js'

/** A child process that runs `gyre agent` from the built package. */
export interface Agent {
  readonly child: ChildProcess
  readonly endpoint: string
  /**
   * The URL of the admin server, or an empty string if the agent was started without `--observe`.
   */
  readonly url: string
}

/** Starts an agent that joins the ring "jobs", and resolves when the agent is ready. */
export async function startAgent(t: Test, id: string, args: readonly string[]): Promise<Agent> {
  const all = ['agent', '--json', '--id', id, '--ring', 'jobs:256', ...args]
  const child = spawn(process.execPath, ['dist/lib/cli/main.js', ...all], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  t.teardown(() => child.kill('SIGKILL'))
  let url = ''
  for await (const line of createInterface({ input: child.stdout })) {
    const event = JSON.parse(line) as Record<string, string>
    if (event.event === 'observed') url = event.url
    if (event.event !== 'ready') continue
    child.stdout.resume()
    return { child, endpoint: event.endpoint, url }
  }
  throw new Error(`${id} has ended`)
}
