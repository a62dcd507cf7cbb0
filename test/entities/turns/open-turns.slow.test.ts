import t from 'tap'
import { Entity, EntityTask } from '../../../lib/entities/index.js'
import { type Members, errorOf, keyOn, never, sleep, withMembers } from '../members.js'

const VICTIM = 2
/** What the current test lets a purchase do after its charge, and how it decides to charge at all. */
let afterCharge: (member: number) => Promise<unknown>
let charges: (member: number) => boolean
let runs: number

class Wallet extends Entity<any> {
  state = 0
  async charge(amount: number) {
    runs++
    return (this.state += amount)
  }
  chargeThrough(amount: number) {
    return this.env.wallets.get(this.key.slice('desk '.length)).charge(amount)
  }
  async read(ms = 0) {
    await sleep(ms)
    return this.state
  }
}

class Show extends Entity<any> {
  state = { buyer: '', wallet: '', visits: 0 }
  job = new EntityTask(
    this,
    'job',
    (_context, ms: number) => sleep(ms),
    () => this.buy(this.state.wallet),
  )
  async buy(wallet: string, method = 'charge') {
    if (this.state.buyer !== '') return 'sold out'
    const key = method === 'charge' ? wallet : `desk ${wallet}`
    if (charges(this.env.id)) await this.env.wallets.get(key)[method](50)
    await afterCharge(this.env.id)
    this.state.buyer = wallet
    return 'bought'
  }
  /** Makes the purchase from an alarm or a callback. */
  plan(kind: string, wallet: string, ms: number) {
    this.state.wallet = wallet
    if (kind === 'alarm') this.setAlarm(Date.now() + ms)
    else this.job.start(ms)
  }
  order(show: string, wallet: string) {
    this.send(this.env.shows, show).buy(wallet)
  }
  alarm() {
    return this.buy(this.state.wallet)
  }
  async look(wallets: string[], ms: number) {
    for (const key of charges(this.env.id) ? wallets : []) await this.env.wallets.get(key).read(ms)
    return ++this.state.visits
  }
}

/** The victim owns the show, and its purchases never finish. The wallets are on another member. */
async function openBoxOffice(members: Members) {
  afterCharge = (member) => (member === VICTIM ? never() : sleep(10))
  charges = () => true
  runs = 0
  const wallets: any[] = await members.open('wallets', Wallet)
  const shows: any[] = await members.open('shows', Show)
  const [show, ann, bob] = [keyOn(shows[VICTIM]), keyOn(wallets[0], 'a'), keyOn(wallets[0], 'b')]
  /** Starts a purchase. It resolves once the purchase is requested, except for a call. */
  const start = (kind: string, wallet: string, ms = 0): Promise<unknown> => {
    if (kind === 'call') return shows[0].get(show).buy(wallet)
    if (kind === 'message') return shows[0].get(keyOn(shows[0])).order(show, wallet)
    return shows[0].get(show).plan(kind, wallet, ms)
  }
  const paid = () => Promise.all([ann, bob].map((key) => wallets[0].get(key).read()))
  const buyer = async () => (await shows[0].inspect(show)).state?.buyer
  return { wallets, shows, show, ann, bob, start, paid, buyer }
}

type BoxOffice = Awaited<ReturnType<typeof openBoxOffice>> & { members: Members }

function withBoxOffice(body: (office: BoxOffice) => Promise<void>) {
  return withMembers(3, async (members) => body({ ...(await openBoxOffice(members)), members }))
}

/** Kills the victim while the charge of a wallet is being committed, so that no response reaches it. */
function killAtCharge(members: Members, wallet: string): Promise<void> {
  return new Promise((resolve) => {
    members.intercept.commit = (real, key, _, row) => {
      if (key === wallet && row?.data.endsWith('"state":50}') && members.world.node(VICTIM).up)
        resolve(void members.world.kill(VICTIM))
      return real()
    }
  })
}

const lostFaults = ({ faults }: Members) => faults.filter(({ code }) => code === 'CALL_LOST')

for (const kind of ['call', 'message', 'alarm', 'callback']) {
  t.test(`no call overtakes an interrupted ${kind}`, async (t) => {
    await withBoxOffice(async ({ members, shows, show, ann, bob, start, paid, buyer }) => {
      const first = start(kind, ann, 100)
      await members.world.until(() => runs > 0, 5_000)
      await sleep(100)
      // Both survivors keep calling, so that some calls arrive before the repetition.
      const rivals = Array.from({ length: 40 }, async (_, at) => {
        await sleep(5 * at)
        return shows[at % 2].get(show).buy(bob)
      })
      members.world.kill(VICTIM)
      t.same(new Set(await Promise.all(rivals)), new Set(['sold out']))
      await first
      t.same([await paid(), await buyer(), lostFaults(members)], [[50, 0], ann, []])
      t.notMatch((await members.row('shows', show))!.data, 'turn:')
    })
  })
}

for (const kind of ['alarm', 'callback']) {
  t.test(`the ${kind} does not overtake an interrupted call`, async (t) => {
    await withBoxOffice(async ({ members, shows, show, ann, bob, start, paid }) => {
      await start(kind, bob, 200)
      const buy = (at: number) => shows[at].get(show, { callId: 'ann' }).buy(ann)
      void errorOf(buy(VICTIM))
      await sleep(400)
      members.world.kill(VICTIM)
      // The client repeats its request only once the next owner has tried to run the work.
      const isHeld = async () => /"turn:[^"]+",[1-9]/.test((await members.row('shows', show))!.data)
      for (let left = 200; left > 0 && !(await isHeld()); left--) await sleep(100)
      t.equal(await buy(0), 'bought')
      await sleep(5_000)
      t.same(await paid(), [50, 0])
      t.equal((await shows[0].inspect(show)).alarm, undefined)
    })
  })
}

for (const method of ['charge', 'chargeThrough']) {
  for (const hasRead of [false, true]) {
    const history = hasRead ? 'has only read' : 'has never run'
    t.test(`the first change of ${method}(), which ${history}, cannot be omitted`, async (t) => {
      await withBoxOffice(async ({ members, wallets, shows, show, ann, paid }) => {
        if (hasRead) {
          const { charge } = Wallet.prototype
          Wallet.prototype.charge = async () => 0
          afterCharge = async () => {}
          await shows[0].get(keyOn(shows[VICTIM], 'other')).buy(ann, method)
          Wallet.prototype.charge = charge
          t.equal(await wallets[0].get(ann).read(), 0)
        }
        charges = (member) => member === VICTIM
        void killAtCharge(members, ann)
        const error = await errorOf(shows[0].get(show).buy(ann, method))
        t.match(error, { code: 'CALL_LOST', message: /has omitted a nested call/ })
        t.same(await paid(), [50, 0])
      })
    })
  }

  t.test(`the first changes of ${method}() run each method once`, async (t) => {
    await withBoxOffice(async ({ shows, ann, paid }) => {
      afterCharge = async () => {}
      const keys = Array.from({ length: 30 }, (_, at) => `show ${at}`)
      await Promise.all(keys.map((key) => shows[0].get(key).buy(ann, method)))
      t.same([runs, await paid()], [30, [1_500, 0]])
    })
  })
}

t.test('a first change is rolled back if its caller dies before it has listed it', async (t) => {
  await withBoxOffice(async ({ members, shows, show, ann, paid }) => {
    members.intercept.commit = (real, _key, _etag, row) => {
      if (!row?.data.includes('turn:')) return real()
      members.world.kill(VICTIM)
      return never()
    }
    void errorOf(shows[VICTIM].get(show).buy(ann))
    await members.world.until(() => !members.world.node(VICTIM).up, 5_000)
    const since = members.world.now
    t.same([await paid(), runs], [[0, 0], 1])
    t.ok(members.world.now - since < 3_000)
  })
})

t.test('an omission leaves the id unused, so that a repetition can finish the work', async (t) => {
  await withBoxOffice(async ({ members, shows, show, ann, paid }) => {
    const buy = () => shows[0].get(show, { callId: 'ann' }).buy(ann)
    charges = (member) => member === VICTIM
    afterCharge = () => Promise.reject(new Error('the printer is down'))
    void killAtCharge(members, ann)
    t.match(await errorOf(buy()), { code: 'CALL_LOST', cause: { message: 'the printer is down' } })
    afterCharge = async () => {}
    await sleep(90_000)
    t.match(await errorOf(buy()), { code: 'CALL_LOST' })
    charges = () => true
    t.same([await buy(), await paid()], ['bought', [50, 0]])
  })
})

t.test('an id remembers an omission if the repetition has made another change', async (t) => {
  await withBoxOffice(async ({ members, shows, show, ann }) => {
    const { buy } = Show.prototype
    t.teardown(() => void (Show.prototype.buy = buy))
    Show.prototype.buy = function (wallet) {
      return buy.call(this, this.env.id === VICTIM ? wallet : `random ${Math.random()}`)
    }
    void killAtCharge(members, ann)
    for (let attempt = 0; attempt < 3; attempt++) {
      t.match(await errorOf(shows[0].get(show, { callId: 'ann' }).buy(ann)), { code: 'CALL_LOST' })
      await sleep(90_000)
    }
    t.equal(runs, 2)
  })
})

t.test('a message that omits a change is kept for an operator', async (t) => {
  await withBoxOffice(async ({ members, ann, start, buyer }) => {
    charges = (member) => member === VICTIM
    await Promise.all([killAtCharge(members, ann), start('message', ann)])
    await sleep(10_000)
    t.equal(await buyer(), undefined)
    t.match(members.faults.at(-1), { dropped: { method: 'buy' }, cause: { code: 'CALL_LOST' } })
  })
})

for (const kind of ['alarm', 'callback']) {
  t.test(`the ${kind} that omits a change continues, and is reported`, async (t) => {
    await withBoxOffice(async ({ members, ann, start, buyer }) => {
      charges = (member) => member === VICTIM
      await Promise.all([killAtCharge(members, ann), start(kind, ann, 100)])
      await sleep(20_000)
      t.equal(await buyer(), ann)
      t.match(lostFaults(members), { length: 1, 0: { message: /without repeating a nested call/ } })
    })
  })
}

t.test('a change that precedes the repetition of an alarm is reported once', async (t) => {
  await withBoxOffice(async ({ members, shows, show, ann, start }) => {
    await start('alarm', ann)
    await members.world.until(() => members.faults.length > 0, 40_000)
    afterCharge = async () => {}
    await Promise.all([1, 2].map(() => shows[0].get(show).look([], 0)))
    t.match(lostFaults(members), { length: 1, 0: { message: /alarm\(\) was interrupted.*look/ } })
  })
})

t.test('an alarm that throws before an interrupted change does not repeat it', async (t) => {
  await withBoxOffice(async ({ members, ann, start, paid }) => {
    const { alarm } = Show.prototype
    let attempts = 0
    t.teardown(() => void (Show.prototype.alarm = alarm))
    Show.prototype.alarm = async function () {
      await this.env.wallets.get(ann).read()
      if (++attempts === 2) throw new Error('the tax service is down')
      return alarm.call(this)
    }
    await Promise.all([killAtCharge(members, ann), start('alarm', ann, 100)])
    await sleep(60_000)
    t.same([await paid(), attempts], [[50, 0], 3])
  })
})

t.test('other calls wait once and briefly if the caller has died with the owner', async (t) => {
  await withBoxOffice(async ({ members, shows, show, ann }) => {
    void errorOf(shows[VICTIM].get(show).buy(ann))
    await killAtCharge(members, ann)
    await sleep(5_000)
    const waits = []
    for (const at of [0, 1]) {
      const since = members.world.now
      await shows[at].get(show).look([], 0)
      waits.push(Math.round((members.world.now - since) / 1_000))
    }
    t.same(waits, [2, 0])
  })
})

t.test('an omitted read fails no turn, and reads cost the caller no write', async (t) => {
  await withBoxOffice(async ({ members, shows, show, ann, bob }) => {
    let writes = 0
    members.intercept.commit = (real, key, _, row) => {
      if (key === show && row !== undefined) writes++
      return real()
    }
    await shows[0].get(show).look([ann, bob, ann], 0)
    t.equal(writes, 1)
    charges = (member) => member === VICTIM
    const visit = shows[0].get(show).look([ann], 200)
    await sleep(100)
    members.world.kill(VICTIM)
    t.equal(await visit, 2)
  })
})

t.test('a listed call that has changed nothing may be omitted', async (t) => {
  await withBoxOffice(async ({ members, shows, show, ann, bob, start, paid }) => {
    void errorOf(shows[VICTIM].get(keyOn(shows[VICTIM], 'other')).buy(bob))
    await sleep(500)
    const { charge } = Wallet.prototype
    t.teardown(() => void (Wallet.prototype.charge = charge))
    Wallet.prototype.charge = async () => 0
    charges = (member) => member === VICTIM
    const purchase = start('call', ann)
    await sleep(500)
    t.notMatch((await members.row('shows', show))?.data ?? '', 'turn:')
    members.world.kill(VICTIM)
    t.same([await purchase, await paid()], ['bought', [0, 50]])
  })
})

t.test('a change that follows many calls without one is listed before its commit', async (t) => {
  await withMembers(1, async (members) => {
    class Room extends Entity<any> {
      state = 0
      async post() {
        for (let at = 0; at < 20; at++) await this.env.wallets.get(`empty ${at}`).charge(0)
        await sleep(100)
        t.equal(await listed(), 0)
        members.intercept.commit = async (real, key, _, row) => {
          if (key === 'full' && row) seen.push(await listed())
          return real()
        }
        await this.env.wallets.get('full').charge(1)
      }
      warmUp() {
        return this.env.wallets.get('first').charge(1)
      }
    }
    const seen: number[] = []
    const listed = async () =>
      (await members.row('rooms', 'room'))?.data.match(/\[0,"\w+","0"\]/g)?.length ?? 0
    const [wallets] = await members.open('wallets', Wallet)
    const [rooms] = await members.open('rooms', Room)
    await rooms.get('room').warmUp()
    await rooms.get('room').post()
    t.equal(seen[0], 1)
    t.equal(await wallets.get('full').read(), 1)
  })
})

t.test('a loop of nested changes rewrites its caller only when its list has doubled', async (t) => {
  await withMembers(1, async (members) => {
    class Room extends Entity<any> {
      state = 0
      async post() {
        for (let at = 0; at < 300; at++) await this.env.wallets.get(`member ${at}`).charge(1)
      }
    }
    await members.open('wallets', Wallet)
    const [rooms] = await members.open('rooms', Room)
    const listed: number[] = []
    members.intercept.commit = (real, key, _, row) => {
      if (key === 'room' && row) listed.push(row.data.match(/\[0,"\w+","0"\]/g)?.length ?? 0)
      return real()
    }
    await rooms.get('room').post()
    t.same(listed.slice(14), [15, 16, 32, 64, 128, 256, 0])
  })
})

t.test('a loop with few nested changes rewrites its caller rarely', async (t) => {
  await withMembers(1, async (members) => {
    class Room extends Entity<any> {
      state = 0
      async post(changes: number[]) {
        for (let at = 0; at < 300; at++)
          await this.env.wallets.get(`member ${at}`).charge(changes.includes(at) ? 1 : 0)
      }
    }
    await members.open('wallets', Wallet)
    const [rooms] = await members.open('rooms', Room)
    await rooms.get('room').post([0])
    const listed: number[] = []
    members.intercept.commit = (real, key, _, row) => {
      if (key === 'room' && row) listed.push(row.data.match(/\[0,"\w+","0"\]/g)?.length ?? 0)
      return real()
    }
    for (const changes of [[], [40, 100, 299]]) {
      listed.length = 0
      await rooms.get('room').post(changes)
      t.ok(listed.length <= 21, `${listed.length} writes for ${changes.length} changes`)
    }
  })
})

t.test(
  'an open turn for which its record has no room is still compared with its repetition',
  async (t) => {
    await withMembers(1, async (members) => {
      charges = () => true
      afterCharge = never
      await members.open('wallets', Wallet)
      const [shows] = await members.open('shows', Show, { timeoutMs: 100 })
      const buy = (at: number) => shows.get('show', { callId: `${at}` }).buy(`wallet ${at}`)
      for (let at = 0; at < 200; at++) await errorOf(buy(at)).then(() => sleep(100))
      t.equal((await members.row('shows', 'show'))!.data.match(/"turn:/g)!.length, 128)
      afterCharge = async () => {}
      t.equal(await buy(0), 'bought')
      for (const at of [1, 60, 199]) t.match(await errorOf(buy(at)), { code: 'CALL_LOST' })
      t.equal(await buy(200), 'sold out')
    })
  },
)
