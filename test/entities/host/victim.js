import { PassThrough } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { Entity } from 'gyre/entities'

/** An entity that makes a given mistake in a call, an alarm, a message or a socket handler. */
export class Victim extends Entity {
  state = { value: 0, mistake: '' }

  set(value) {
    this.state.value = value
  }

  get() {
    return this.state.value
  }

  call(mistake) {
    if (mistake === 'a forgotten await') {
      void sleep(10).then(() => Promise.reject(new Error('the request has failed')))
    } else if (mistake === 'a late broadcast') {
      const tokens = new PassThrough().on('data', (token) => this.broadcast(token))
      setTimeout(() => tokens.end('token'), 10)
    } else if (mistake === 'exits') process.exit(1)
    else if (mistake === 'loops') for (;;);
    else for (const hoard = []; ;) hoard.push(Array.from({ length: 100_000 }).fill(0.5))
  }

  remind(mistake) {
    this.state.mistake = mistake
    this.setAlarm(Date.now())
  }

  alarm() {
    this.call(this.state.mistake)
  }

  post(to, mistake) {
    this.send(this.env.victims, to).call(mistake)
  }

  onMessage(_socket, mistake) {
    this.call(mistake)
  }
}
