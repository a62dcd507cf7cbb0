import { setTimeout as sleep } from 'node:timers/promises'
import { PgBoss } from 'pg-boss'
import { INDEX, probe } from './kit.js'

await sleep(INDEX * 1_500)
const boss = new PgBoss(process.env.DATABASE_URL)
boss.on('error', (error) => console.log(error.message))
await boss.start()
await boss.createQueue('sums')
if (INDEX === 1) await boss.work('sums', async ([job]) => ({ sum: job.data.number + 1 }))
probe(async () => {
  const id = await boss.send('sums', { number: 1 })
  await sleep(4_500)
  return (await boss.getJobById('sums', id)).output
})
