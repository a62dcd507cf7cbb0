import { range, wait } from '../helpers.js'

/** Returns an entity whose state lists everything that has been committed to it. */
function defineJournal(run) {
  const { uses, gyre } = run
  /** A method and its nested call together take the handler's time. */
  const share = uses.nested ? 0.5 : 1

  /** The signal of the latest attempt of each effect, and the attempt that is running for each key. */
  const [attempts, running] = [new Map(), new Map()]

  /** Stands for I/O that the entity's store cannot roll back. */
  async function effect(kind, { key, env: { member, cache }, signal }, id, timeShare) {
    run.log(member, 'handles', kind, id, key)
    const mayRestart = kind === 'task' ? !uses.runners : run.mayRollBack
    const isLive = (attempt) => attempt !== undefined && !(mayRestart && attempt.aborted)
    const isRepeated = isLive(attempts.get(id + kind)) && (kind === 'task' || !run.mayFailCommits)
    if (isRepeated) run.fail(`${kind} repeated`, `${id} on ${member}`)
    if (isLive(running.get(key))) run.fail('overlap', `${kind} ${id} of "${key}" on ${member}`)
    attempts.set(id + kind, signal)
    running.set(key, signal)
    try {
      await run.work('handler', signal, timeShare)
      await cache?.get(`${id}`)
    } finally {
      if (running.get(key) === signal) running.delete(key)
    }
  }

  return class Journal extends gyre.Entity {
    state = { notes: [], alarmId: 0 }
    job = new gyre.EntityTask(
      this,
      'job',
      (context, id) => effect('task', context, id, 1),
      ({ status, args, error }) => {
        if (status !== 'completed') run.fail(`task ${status}`, error?.message)
        this.note(`task ${args[0]}`)
      },
      { runOn: uses.runners ? 'any' : 'owner' },
    )

    read() {
      return this.state.notes
    }

    note(text) {
      this.broadcast(`${this.state.notes.push(text)}`)
    }

    async record(kind, id, timeShare) {
      await effect(kind, this, id, timeShare)
      this.note(`${kind} ${id}`)
    }

    async call(id) {
      const { others } = this.env
      await this.record('call', id, share)
      if (uses.nested) await others.get(`nested-${this.key}`).record('nested call', id, share)
      if (uses.messages) this.send(others, `inbox-${this.key}`).record('message', id, 1)
    }

    startAlarm(id) {
      this.state.alarmId = id
      this.setAlarm(Date.now() + 500)
    }

    alarm() {
      return this.record('alarm', this.state.alarmId, 1)
    }

    startTask(id) {
      this.job.start(id)
    }

    onConnect(socket) {
      socket.send(`at ${this.state.notes.length}`)
    }

    onMessage(_socket, message) {
      this.note(message)
    }
  }
}

export function readJournal(run, key, type = 'journals') {
  const [{ node, local }] = run.serving
  return node.run(() => local[type].get(key).read())
}

/** Calls entities, and checks that each acknowledged call, message, alarm and task is committed once. */
export function entityCalls(run) {
  const { uses, plan, limits, gyre } = run
  const Journal = defineJournal(run)
  const busyKeys = range(uses.crowd ? 8 : 2).map((index) => `k${index}`)
  /** The notes that each entity must contain in the end. */
  const expected = { journals: new Map(), others: new Map() }
  const unanswered = new Set()

  function open(member) {
    const { cluster, local, node } = member
    const options = {
      env: local,
      timeoutMs: limits.timeoutMs,
      ring: uses.database ? member.ringOptions : { slots: plan.slots, drainMs: limits.drainMs },
      store: uses.database ? node.store.entities : gyre.memoryStore(),
    }
    local.member = member
    local.journals = gyre.entities(cluster, 'journals', Journal, options)
    local.others = uses.twoTypes
      ? gyre.entities(cluster, 'others', Journal, options)
      : local.journals
    member.ring = local.journals.ring
    if (!uses.callsCache) return
    local.cache = gyre.cacheOnRing(cluster.ring('profiles', { slots: 16 }), { load: async () => 0 })
  }

  function expect(type, key, note) {
    expected[type].set(key, [...(expected[type].get(key) ?? []), note])
  }

  /** A member does not wait for its entity calls before it leaves, because `leave` does. */
  function invoke(member, key, method, id) {
    return new Promise((resolve, reject) => {
      const call = { member, reject }
      unanswered.add(call)
      const result = member.node.run(() => member.local.journals.get(key)[method](id))
      result.then(resolve, reject).finally(() => unanswered.delete(call))
    })
  }

  const callOf = (key) => async (member, id) => {
    await invoke(member, key, 'call', id)
    expect('journals', key, `call ${id}`)
    if (uses.nested) expect('others', `nested-${key}`, `nested call ${id}`)
    if (uses.messages) expect('others', `inbox-${key}`, `message ${id}`)
  }

  const startOf = (kind, method) => async (member, id) => {
    await invoke(member, `${kind}-${id}`, method, id)
    expect('journals', `${kind}-${id}`, `${kind} ${id}`)
  }

  function load() {
    const everyMs = Math.max(1_000, (plan.slowMs.handler ?? 0) / 2)
    if (uses.requests)
      for (const key of busyKeys) run.sendInTurn('entity call', plan.callers, callOf(key))
    if (uses.quick)
      run.sendSteadily('entity read', everyMs / 2, (member, id) =>
        invoke(member, `quick-${id % 20}`, 'read'),
      )
    if (uses.alarms) run.sendSteadily('alarm', everyMs, startOf('alarm', 'startAlarm'))
    if (uses.tasks) run.sendSteadily('task', everyMs, startOf('task', 'startTask'))
  }

  function exited(member) {
    const error = Object.assign(new Error('the member has left without a result'), {
      code: 'abandoned',
    })
    for (const call of unanswered) if (call.member === member) call.reject(error)
  }

  async function verifyJournal(type, key, notes) {
    let actual
    const missing = () => notes.filter((note) => !actual.includes(note))
    const isComplete = async () => {
      actual = await readJournal(run, key, type)
      return missing().length === 0 || wait(1_000)
    }
    await run.eventually('state lost', isComplete, () => `"${key}" lacks ${missing()}`, 300_000)
    if (new Set(actual).size < actual.length) run.fail('committed twice', key)
    return actual.map((note) => note.split(' ').at(-1))
  }

  async function verify() {
    const ids = new Map()
    for (const [type, journals] of Object.entries(expected)) {
      await Promise.all(
        [...journals].map(async ([key, notes]) =>
          ids.set(key, await verifyJournal(type, key, notes)),
        ),
      )
    }
    for (const key of uses.messages ? busyKeys : []) {
      if (`${ids.get(key)}` !== `${ids.get(`inbox-${key}`)}`) run.fail('messages differ', key)
    }
  }

  return { open, load, exited, verify }
}
