import { describeEmptyGroup, describeUnknownName } from '../lib/base/status/task-rule-text.ts'
import { read } from './data.ts'
import { ENTITY_TIMEOUT_MS, post } from './entity-route.ts'

/** The most tasks that one request can retry. */
const STEP_TASKS = 100

/** See `TaskSelector` in `gyre/entities`. */
export interface Selector {
  readonly name?: string | undefined
  readonly group?: string | undefined
}

/** See `TaskRule` in `gyre/entities`. */
export interface Rule extends Selector {
  readonly paused: boolean
  readonly running?: number
  readonly rate?: number
  readonly reason?: string
  readonly since?: number
  readonly runningTasks: number
  readonly waitingTasks: number
}

/** See `TaskRules` in `gyre/entities`. */
export interface RuleList {
  readonly rules: readonly Rule[]
  readonly unconfirmed: readonly { readonly member: string; readonly problem: string }[]
  readonly isChanged: boolean
}

export function hostsOf({ unconfirmed }: RuleList): string {
  return unconfirmed.map(({ member, problem }) => `${member} (${problem})`).join(', ')
}

/** See `ListedTask` in `gyre/entities`. */
export interface FailedTask {
  readonly key: string
  readonly name: string
  readonly id: string
  readonly group?: string
  readonly since: number
  readonly error: string
}

/** The failed tasks that have been found. The list is complete if it has no cursor. */
export interface FailedTasks {
  readonly tasks: readonly FailedTask[]
  readonly unreadable: readonly string[]
  readonly cursor?: string | undefined
}

/** See `TaskPage` in lib/entities/operations/task-selection.ts. */
interface TaskPage extends FailedTasks {
  readonly isUnknownName?: true
}

/** Sends the requests for the tasks of one type. The changes resolve with the text of their result. */
export class TaskRequests {
  private readonly type: string
  private readonly token: string

  constructor(type: string, token: string) {
    this.type = type
    this.token = token
  }

  failed(selector: Selector, count: number, maxPages: number): Promise<FailedTasks> {
    return this.list({ ...selector, status: 'failed' }, count, maxPages)
  }

  async retry({ tasks, unreadable }: FailedTasks): Promise<string> {
    const results: { readonly state?: string; readonly error?: string }[] = []
    for (let start = 0; start < tasks.length; start += STEP_TASKS) {
      const step = tasks.slice(start, start + STEP_TASKS).map(({ key, name, id }) => {
        return { key, name, id }
      })
      const response = await this.post<{ results: typeof results }>('retry', { tasks: step })
      results.push(...response.results)
    }
    const retried = results.filter(({ state }) => state === 'retried').length
    const summary = `${retried.toLocaleString()} of ${tasks.length.toLocaleString()} started again`
    const error = results.find((one) => one.error)?.error
    if (error === undefined && unreadable.length === 0) return summary
    throw new Error(`Only ${summary}: ${error ?? `the record of ${unreadable[0]} cannot be read`}.`)
  }

  async changeRule(
    verb: 'pause' | 'resume',
    request: Selector & { reason?: unknown },
  ): Promise<string> {
    const list = await this.post<RuleList>(verb, request)
    if (list.unconfirmed.length > 0) {
      throw new Error(
        `The change is stored, but these hosts have not confirmed it: ${hostsOf(list)}.`,
      )
    }
    const warning = verb === 'pause' ? await this.checkGroup(request, list) : undefined
    return warning ?? (list.isChanged ? 'done' : 'there was nothing to change')
  }

  /** Any string can be a group, so only its tasks can confirm the spelling. Returns a warning, if any. */
  private async checkGroup(
    { name, group }: Selector,
    { rules }: RuleList,
  ): Promise<string | undefined> {
    if (group === undefined) return undefined
    const rule = rules.find((one) => one.name === name && one.group === group)
    if (rule === undefined || rule.waitingTasks + rule.runningTasks > 0) return undefined
    return this.list({ group }, 1, Infinity).then(
      ({ tasks }) => (tasks.length > 0 ? undefined : describeEmptyGroup(group)),
      ({ message }: Error) => `the rule is stored, but its group cannot be checked: ${message}`,
    )
  }

  /** Lists tasks until there are at least `count`, or the pages have been used up. */
  private async list(
    filter: Selector & { status?: string },
    count: number,
    maxPages: number,
  ): Promise<FailedTasks> {
    const [tasks, unreadable]: [FailedTask[], string[]] = [[], []]
    let cursor: string | undefined = ''
    for (let pages = 0; cursor !== undefined && tasks.length < count && pages < maxPages; pages++) {
      const query = new URLSearchParams({ type: this.type, ...filter, cursor })
      const page: TaskPage = await read(`tasks/list?${query}`, this.token, ENTITY_TIMEOUT_MS)
      tasks.push(...page.tasks)
      unreadable.push(...page.unreadable)
      cursor = page.cursor
      if (page.isUnknownName && cursor === undefined && tasks.length === 0)
        throw new Error(describeUnknownName(this.type, filter.name))
    }
    return { tasks, unreadable, cursor }
  }

  private post<T>(verb: string, request: object): Promise<T> {
    return post(`tasks/${verb}`, JSON.stringify({ type: this.type, ...request }), this.token)
  }
}
