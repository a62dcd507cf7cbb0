// Runs a job every second on one member of the cluster. Start several processes, then kill the
// one that runs the job to see another make up for the missed times:
//
//     node examples/cron/scheduler.js --seed local:cron
//     node examples/cron/scheduler.js --seed local:cron
import { schedule } from 'gyre/cron'
import { memoryStore } from 'gyre/entities'
import { setTimeout as sleep } from 'node:timers/promises'
import { announceReady, join, readOptions } from '../member.js'

const cluster = await join(readOptions())

const report = ({ dueAt }) => {
  console.log(JSON.stringify({ ran: new Date(dueAt).toISOString(), by: cluster.id }))
}
// With a database store, the schedule would also survive a restart of all processes.
schedule(cluster, 'report', '* * * * * *', report, { store: memoryStore() })
// A new member can replace a killed one only after it has received its copy of the schedule.
while (!cluster.readiness().ready) await sleep(50)
announceReady(cluster, () => cluster.leave())
