import type { Details, Repair } from './entity-data.ts'

const COMPENSATED = 'Do not resend a message for which the program has already compensated.'

/** The name and the effect of each repair, by its action and any target other than a message. */
const TEXTS: Readonly<Record<string, readonly [name: string, effect: string]>> = {
  retry: [
    'Retry now',
    'A failed alarm, the tasks and the undelivered messages are retried without waiting for their backoff.',
  ],
  'cancel alarm': [
    'Cancel the alarm',
    'The alarm is removed, and does not run until the entity sets it again.',
  ],
  'cancel tasks': ['Cancel all tasks', 'The tasks are aborted, and their callbacks do not run.'],
  'cancel messages': [
    'Cancel all undelivered messages',
    'The messages are removed. A message that is in flight may still arrive.',
  ],
  cancel: [
    'Cancel the message',
    'The message is removed. If it is in flight, it may still arrive.',
  ],
  'resend all': [
    'Resend all dropped messages',
    `The entity receives the messages again. ${COMPENSATED}`,
  ],
  resend: ['Resend the message', `The entity receives the message again. ${COMPENSATED}`],
  'discard all': ['Discard all dropped messages', 'The messages can no longer be resent.'],
  discard: ['Discard the message', 'The message can no longer be resent.'],
  replace: ['Replace the state', 'The stored state is overwritten, and cannot be restored.'],
  delete: [
    'Delete the entity',
    'The state, the logs, the alarm, the tasks and all messages are removed permanently.',
  ],
}

export function describeRepair({ action, target }: Repair): { name: string; effect: string } {
  const [name, effect] = TEXTS[`${action} ${target}`] ?? TEXTS[action]
  return { name, effect }
}

/** Returns the repairs of the whole entity that would change something. */
export function repairsOf({
  exists,
  alarm,
  outbox,
  tasks = [],
  failedTasks = [],
  dropped,
  lastErrors,
}: Details): Repair[] {
  const isFailing = lastErrors.some(({ kind }) => kind === 'alarm')
  const isAlarmLate = alarm && (alarm.failures > 0 || alarm.at <= Date.now() || isFailing)
  const offers: [applies: unknown, Repair][] = [
    [isAlarmLate || outbox.length || tasks.some(({ retryAt }) => retryAt), { action: 'retry' }],
    [alarm, { action: 'cancel', target: 'alarm' }],
    [
      tasks.length || failedTasks.some(({ expiresAt }) => !expiresAt),
      { action: 'cancel', target: 'tasks' },
    ],
    [outbox.length, { action: 'cancel', target: 'messages' }],
    [dropped?.messages.length, { action: 'resend', target: 'all' }],
    [dropped, { action: 'discard', target: 'all' }],
    [true, { action: 'replace' }],
    [exists || dropped, { action: 'delete' }],
  ]
  return offers.filter(([applies]) => applies).map(([, repair]) => repair)
}

/** Encodes a request. `form` contains the fields of a replacement. */
export function encodeRepair(
  { type, key, encodedState, revision }: Details,
  { action, target }: Repair,
  form: FormData,
): string {
  if (action !== 'replace') return JSON.stringify({ type, key, action, target })
  const text = form.get('state') as string
  const condition = form.has('overwrite') ? { overwrite: true } : { revision }
  const fields = { type, key, action, version: Number(form.get('version')), ...condition }
  if (encodedState !== undefined) return JSON.stringify({ ...fields, encodedState: text })
  try {
    JSON.parse(text)
  } catch (cause) {
    throw new Error(`The state is not valid JSON: ${(cause as Error).message}`, { cause })
  }
  // The text is sent as it is, so that the member can reject a number that parsing would round.
  return `{"state":${text},${JSON.stringify(fields).slice(1)}`
}
