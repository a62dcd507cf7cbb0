import { Entity, EntityLog, EntityTask } from 'gyre/entities'
import { isDelivered, post, retryTime } from './post.js'

/** How long a finished delivery is kept, during which a repeated submission has no effect. */
const RETENTION_MS = 86_400_000
const MAX_FAILURES = 1_000

export const tenantOf = (key) => key.split('/')[0]

/**
 * One webhook. Its key is `TENANT/IDEMPOTENCY_KEY`, so a repeated submission reaches the same entity.
 * The alarm starts the next attempt while the delivery is pending, and deletes the entity afterwards.
 */
export class Delivery extends Entity {
  state = { status: 'unknown', attempts: 0 }
  attempt = new EntityTask(this, 'attempt', post, (end) => this.#onEnd(end), { runOn: 'any' })

  submit(body) {
    if (this.state.status === 'unknown') {
      this.state = { status: 'pending', attempts: 0, body }
      this.attempt.start({ id: this.key, body })
    } else if (body !== this.state.body) {
      throw Object.assign(new Error('the key belongs to another webhook'), { code: 'KEY_REUSED' })
    }
    return this.progress()
  }

  progress() {
    const { status, attempts, lastResult } = this.state
    return { id: this.key, status, attempts, lastResult }
  }

  alarm() {
    if (this.state.status !== 'pending') return this.destroy()
    this.attempt.start({ id: this.key, body: this.state.body })
  }

  #onEnd({ status, error, result = { error: error?.code ?? 'failed' } }) {
    if (status === 'stopped') {
      this.state.status = 'cancelled'
      return this.setAlarm(Date.now() + RETENTION_MS)
    }
    this.state.lastResult = result
    const retryAt = retryTime(result, ++this.state.attempts)
    this.setAlarm(retryAt ?? Date.now() + RETENTION_MS)
    if (retryAt !== undefined) return
    this.state.status = isDelivered(result) ? 'delivered' : 'failed'
    if (this.state.status === 'failed') {
      this.send(this.env.failures, tenantOf(this.key)).add({ ...this.progress(), at: Date.now() })
    }
  }
}

/** The latest failed deliveries of one tenant. */
export class Failures extends Entity {
  state = {}
  log = new EntityLog(this, 'log')

  add(failure) {
    this.log.append(failure)
    this.log.trim({ keep: MAX_FAILURES })
  }

  list(before) {
    return this.log.read({ before })
  }
}
