import { until } from '../support/until.js'

// The part of the stored fixtures that has a queue and an open turn.

/** The jobs are long, so that they fill several pages. */
const JOBS = Array.from({ length: 12 }, (_, n) => ({ n, text: 'é'.repeat(1_000) }))
const BAD_JOB = 0

/** Opens both types with the exports of any build. A job and an alarm wait for `mayFinish`. */
export function openParcels(gyre: any, cluster: any, store: object, mayFinish: unknown): any {
  const delivered: number[] = []
  async function deliver({ n }: { n: number }): Promise<void> {
    if (n === BAD_JOB) throw new Error('no such address')
    await mayFinish
    delivered.push(n)
  }

  class Depot extends gyre.Entity {
    state = { stamps: 0 }
    start(): void {
      this.setAlarm(1_000)
    }
    async alarm(): Promise<void> {
      const stamps = await depots.get('counter').stamp()
      await mayFinish
      this.state.stamps = stamps
    }
    stamp(): number {
      return ++this.state.stamps
    }
    read(): number {
      return this.state.stamps
    }
  }

  const parcels = gyre.queue(cluster, 'parcels', deliver, { store, retry: () => false })
  const depots = gyre.entities(cluster, 'depots', Depot, { store })
  return { parcels, depots, delivered }
}

/** Leaves a job that was set aside, a running job, waiting jobs, and an alarm that has made a nested write. */
export async function fillParcels({ parcels, depots }: any): Promise<void> {
  for (const job of JOBS) await parcels.get('zoë').add(job)
  await until(async () => (await parcels.get('zoë').failures()).length > 0)
  await depots.get('open').start()
  await until(async () => (await depots.get('counter').read()) > 0)
}

/** What `readParcels` must find after `fillParcels`. */
export const PARCEL_CONTENTS: object = {
  delivered: JOBS.slice(1).map(({ n }) => n),
  setAside: [JOBS[BAD_JOB]],
  stamps: [1, 1],
}

export async function readParcels({ parcels, depots, delivered }: any): Promise<object> {
  const read = (key: string): Promise<number> => depots.get(key).read()
  await until(async () => delivered.length >= JOBS.length - 1 && (await read('open')) > 0)
  return {
    delivered,
    setAside: (await parcels.get('zoë').failures()).map(({ job }: any) => job),
    stamps: [await read('open'), await read('counter')],
  }
}
