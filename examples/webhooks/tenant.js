import { nextTime } from 'gyre/cron'
import { Entity } from 'gyre/entities'

/** An endpoint that has rejected this many events in a row is only probed once a day. */
export const DISABLE_AFTER = 3
/** The messages of one event must fit into the tenant's outbox. */
const MAX_ENDPOINTS = 10
const [PER_SECOND, BURST] = [50, 100]

const refusal = (code, message) => Object.assign(new Error(message), { code })

/** Copies each event to the queues of the tenant's endpoints, whose keys are `TENANT/ENDPOINT`. */
export class Tenant extends Entity {
  state = { endpoints: [], accepted: 0, digested: 0, timezone: 'UTC', dueAt: 0 }

  setEndpoint(name, url) {
    const others = this.state.endpoints.filter((one) => one.name !== name)
    if (others.length >= MAX_ENDPOINTS) throw refusal('TOO_MANY', 'There are too many endpoints.')
    this.state.endpoints = [...others, { name, url }]
  }

  urlOf(name) {
    return this.state.endpoints.find((one) => one.name === name).url
  }

  publish(body) {
    const { endpoints } = this.state
    if (endpoints.length === 0) throw refusal('NO_ENDPOINTS', 'Register an endpoint first.')
    for (const { name } of endpoints)
      this.send(this.env.deliveries, `${this.key}/${name}`).add(body)
    return ++this.state.accepted
  }

  scheduleDigest(timezone, after) {
    this.state.timezone = timezone
    this.state.dueAt = nextTime(this.env.digestTimes, { timezone, after })
    this.setAlarm(this.state.dueAt)
  }

  async alarm() {
    const { endpoints, accepted, digested, timezone, dueAt } = this.state
    const statusOf = ({ name }) => this.env.deliveries.get(`${this.key}/${name}`).status()
    const statuses = await Promise.all(endpoints.map(statusOf))
    const disabled = statuses.filter(({ failedInARow }) => failedInARow >= DISABLE_AFTER).length
    const digest = { tenant: this.key, dueAt, events: accepted - digested, disabled }
    this.send(this.env.digests, this.key).add(JSON.stringify(digest))
    this.state.digested = accepted
    this.scheduleDigest(timezone, dueAt)
  }
}

/** A token bucket for each tenant. */
export class RateLimit extends Entity {
  state = { tokens: BURST, at: 0 }

  take() {
    const elapsedMs = Math.max(0, Date.now() - this.state.at)
    const tokens = Math.min(BURST, this.state.tokens + (elapsedMs * PER_SECOND) / 1_000)
    this.state = { tokens: tokens < 1 ? tokens : tokens - 1, at: Date.now() }
    return tokens >= 1
  }
}
