import { createHash, randomBytes } from 'node:crypto'
import { on, once } from 'node:events'
import { request } from 'node:http'
import { text } from 'node:stream/consumers'
import t, { type Test } from 'tap'
import { WebSocket } from 'undici'
import { type ExampleProcess, startExample, stopExample } from '../support/example-process.js'

// Runs the examples that use logs as real processes, and kills one of the processes.

async function startThree(t: Test, name: string): Promise<ExampleProcess[]> {
  const seed = ['--seed', `local:${name}-logs-${process.pid}`]
  const all = await Promise.all(
    [0, 1, 2].map((index) => startExample(`${name}/server.js`, ['--id', `m${index}`, ...seed])),
  )
  const started = [...all]
  t.teardown(() => started.forEach(({ child }) => child.kill('SIGKILL')))
  return all
}

/** Connects to a room. `next` resolves with the next update, or with undefined once the socket closes. */
async function enter({ ready }: ExampleProcess) {
  for (;;) {
    const socket = new WebSocket(`ws://127.0.0.1:${ready.port}/rooms/tea`)
    const updates = on(socket, 'message', { close: ['close'] })
    const next = async (): Promise<any> => {
      const { value, done } = await updates.next()
      return done ? undefined : JSON.parse(value[0].data)
    }
    const send = (value: object): void => socket.send(JSON.stringify(value))
    const first = await next()
    if (first !== undefined) return { ...first, next, send }
  }
}

t.test('chat: a history of more than 1 MiB survives a crash, and is read in pages', async (t) => {
  const all = await startThree(t, 'chat')
  const messages = Array.from({ length: 2_200 }, (_, index) => {
    return { id: `id-${index}`, text: `${index}`.padEnd(500, '.') }
  })
  // The connection closes if the room moves while the processes are starting.
  let room = await enter(all[0])
  for (let count = 0; count < messages.length;) {
    const batch = messages.slice(count, count + 50)
    for (const message of batch) room.send(message)
    let left = batch.length
    while (left > 0 && (await room.next()) !== undefined) left--
    if (left > 0) room = await enter(all[0])
    count = left > 0 ? room.start + room.history.length : count + batch.length
  }
  const [owner] = all.splice(Number((await enter(all[0])).owner.slice(1)), 1)
  await stopExample(owner, 'SIGKILL')

  room = await enter(all[0])
  let { history, start } = room
  t.equal(history.length, 100, 'a new connection receives only the newest page')
  while (start > 0) {
    room.send({ before: start })
    const page = await room.next()
    if (page === undefined) room = await enter(all[0])
    else [history, start] = [[...page.earlier, ...history], page.start]
  }
  t.equal(JSON.stringify(history), JSON.stringify(messages))
})

const digestOf = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex')

/** Starts an upload. `write` resolves once the connection has accepted the bytes. */
function startUpload({ ready }: ExampleProcess, path: string) {
  const sending = request({ host: '127.0.0.1', port: ready.port, path, method: 'PUT' })
  const response = once(sending, 'response')
  return {
    write: (bytes: Uint8Array) => new Promise((resolve) => sending.write(bytes, resolve)),
    abort: (): Promise<unknown> => Promise.allSettled([response, sending.destroy()]),
    finish: async (): Promise<string> => {
      sending.end()
      return text((await response)[0])
    },
  }
}

async function download({ ready }: ExampleProcess, path: string): Promise<string | number> {
  const response = await fetch(`http://127.0.0.1:${ready.port}${path}`)
  return response.ok ? digestOf(new Uint8Array(await response.arrayBuffer())) : response.status
}

t.test('files: uploads of one name never mix, and a file of 50 MB survives a crash', async (t) => {
  const all = await startThree(t, 'files')
  t.equal(await download(all[0], '/a'), 404)

  const contents = all.map(() => randomBytes(1_200_000))
  const uploads = all.map((example) => startUpload(example, '/a'))
  for (let at = 0; at < 1_200_000; at += 300_000) {
    const slices = contents.map((content) => content.subarray(at, at + 300_000))
    await Promise.all(uploads.map((upload, index) => upload.write(slices[index])))
  }
  t.equal(await download(all[0], '/a'), 404, 'an unfinished upload is invisible')
  await uploads[2].abort()
  for (const index of [0, 1]) {
    t.match(await uploads[index].finish(), /^Stored 1200000 bytes/)
    t.equal(await download(all[2], '/a'), digestOf(contents[index]), `upload ${index} is intact`)
  }

  const large = randomBytes(50_000_000)
  const upload = startUpload(all[0], '/large')
  await upload.write(large)
  const [, owner] = /^Stored 50000000 bytes on m(\d)/.exec(await upload.finish()) as string[]
  await stopExample(all.splice(Number(owner), 1)[0], 'SIGKILL')
  t.equal(await download(all[0], '/large'), digestOf(large))
  t.equal(await download(all[1], '/a'), digestOf(contents[1]))
})
