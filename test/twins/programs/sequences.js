import { decode, encode } from './helpers.js'

/** The last change of the shared state falls into the event, because a later change would repair its loss. */
const LAST_STATE = 15

/**
 * Each member publishes increasing numbers as shared state, ordered broadcasts and ordered messages.
 * No receiver may see a number go backwards, and every receiver must end with the last number.
 */
export function openSequences(cluster, program, world, recorder) {
  const sent = {}
  const received = {}
  const senders = {}

  function receive(channel, from, bytes) {
    const [number, sentAt] = decode(bytes)
    const latest = received[`${channel} ${from}`] ?? 0
    received[`${channel} ${from}`] = number
    // The state of a member that has returned is reported again.
    if (number === latest && channel !== 'state') recorder.add(`duplicated ${channel}`)
    if (number < latest) recorder.add(`reordered ${channel}`)
    if (number > latest + 1 && channel === 'messages') recorder.add('missing messages')
    recorder.finish(`ordered ${channel}`, `${from} ${cluster.id} ${number}`, world.now - sentAt)
  }
  for (const channel of ['broadcasts', 'messages']) {
    cluster.handle(channel, ({ from, body }) => receive(channel, from, body))
  }
  cluster.on('state', ({ owner, key, value }) => {
    if (key === 'number' && value) receive('state', owner, value)
  })

  async function sendTo(id, body) {
    try {
      await senders[id].send(body)
      await senders[id]?.flush()
    } catch (error) {
      // A sender that has failed has reported that its messages may be lost.
      if (id in senders) recorder.fail('ordered messages', error)
      delete senders[id]
    }
  }

  return {
    sent,
    senders,

    publish(number) {
      const body = encode([number, world.now])
      if (program.usesState && number <= LAST_STATE) {
        sent.state = number
        cluster.state.set('number', body)
      }
      if (!program.usesOrder) return
      sent.ordered = number
      for (const { id } of number === 1 ? cluster.members : []) {
        if (id !== cluster.id) senders[id] = cluster.orderedSender(id, 'messages')
      }
      for (const id of Object.keys(senders)) void sendTo(id, body)
      cluster
        .broadcast('broadcasts', body, { ordered: true })
        .catch((error) => recorder.fail('ordered broadcasts', error))
    },

    /** Compares this member's final values with those that the member `id` has published in `source`. */
    audit(id, source) {
      const { state, ordered } = source.sent
      const value = cluster.state.of(id).get('number')
      if ((value && decode(value)[0]) !== state) recorder.add('stale state')
      for (const channel of ['broadcasts', ...(cluster.id in source.senders ? ['messages'] : [])]) {
        if (received[`${channel} ${id}`] !== ordered) recorder.add(`stale ${channel}`)
      }
    },
  }
}
