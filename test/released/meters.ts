import { until } from '../support/until.js'

// The part of the stored fixtures that has call ids and a schedule.

/** The results are long, so that these calls fill enough pages for one segment of the index. */
const IDS = Array.from({ length: 40 }, (_, index) => `zoë/${index}`)
const resultOf = (total: number): string => `${total}`.padEnd(1_000, '.')

/** Opens the type with the exports of any build. */
export function openMeters(gyre: any, cluster: any, store: object): any {
  class Meter extends gyre.Entity {
    state = { total: 0 }
    add(amount: number): string {
      return resultOf((this.state.total += amount))
    }
    close(): number {
      this.destroy()
      return this.state.total
    }
    read(): number {
      return this.state.total
    }
  }

  return gyre.entities(cluster, 'meters', Meter, { store })
}

/** Makes the same calls for a writer and a reader, so the reader must receive the stored results. */
async function callWithIds(meters: any): Promise<object> {
  const results = []
  for (const callId of IDS) results.push(await meters.get('busy', { callId }).add(1))
  await meters.get('closed', { callId: 'first' }).add(7)
  return { results, closedAt: await meters.get('closed', { callId: 'last' }).close() }
}

export async function fillMeters(meters: any): Promise<void> {
  await callWithIds(meters)
  // Calls that have lost their ids would run again, and add to these totals.
  await meters.get('busy').add(100)
}

/** What `readMeters` must find after `fillMeters`. */
export const METER_CONTENTS: object = {
  results: IDS.map((_, index) => resultOf(index + 1)),
  closedAt: 7,
  total: IDS.length + 100,
  reused: ['CALL_ID_REUSED', 'CALL_ID_REUSED'],
}

export async function readMeters(meters: any): Promise<object> {
  const reuse = (key: string, callId: string): Promise<unknown> =>
    meters
      .get(key, { callId })
      .add(2)
      .catch(({ code }: any) => code)
  const reused = [await reuse('busy', IDS[0]), await reuse('closed', 'first')]
  return { ...(await callWithIds(meters)), total: await meters.get('busy').read(), reused }
}

/** Declares a schedule whose runs wait for `mayFinish`. Returns the due times of the runs that have begun. */
export function openSchedule(gyre: any, cluster: any, store: object, mayFinish: unknown): number[] {
  const dueTimes: number[] = []
  const job = ({ dueAt }: { dueAt: number }): unknown => {
    dueTimes.push(dueAt)
    return mayFinish
  }
  const options = { store, timezone: 'Europe/Berlin', missed: 'latest' }
  gyre.schedule(cluster, 'tick', '* * * * * *', job, options)
  return dueTimes
}

/** Leaves the first run unfinished, and stores its due time in a meter. */
export async function fillSchedule(dueTimes: number[], meters: any): Promise<void> {
  await until(() => dueTimes.length > 0)
  await meters.get('interrupted').add(dueTimes[0])
}

/** Returns whether the schedule has first repeated the writer's unfinished run, and then continued. */
export async function isScheduleResumed(dueTimes: number[], meters: any): Promise<boolean> {
  await until(() => dueTimes.length > 1)
  return dueTimes[0] === (await meters.get('interrupted').read()) && dueTimes[1] > dueTimes[0]
}
