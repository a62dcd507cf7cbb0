// Starts two workers of node:cluster whose admin servers listen on the address in the first
// argument. Prints the URL of each server, or the code of the error that prevented its start.
import workers from 'node:cluster'
import { once } from 'node:events'

if (workers.isPrimary) {
  const started = await Promise.all([1, 2].map(() => once(workers.fork(), 'message')))
  console.log(JSON.stringify(started.map(([result]) => result)))
  for (const worker of Object.values(workers.workers)) worker.kill()
} else {
  const { joinCluster } = await import('gyre')
  const { observe } = await import('gyre/observe')
  const server = observe(await joinCluster({ bind: '127.0.0.1:0' }))
  process.send(await server.listen(process.argv[2]).catch(({ code }) => code))
}
