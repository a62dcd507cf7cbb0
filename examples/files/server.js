// A small file service: two members keep each file, and any member can be asked for it.
//
//     node examples/files/server.js --dir files-a --port 8001 --bind 127.0.0.1:7501
//     node examples/files/server.js --dir files-b --port 8002 --seed 127.0.0.1:7501
//     curl -T README.md localhost:8001/README.md
//     curl localhost:8002/README.md
//
// The owner of a file's name writes the file, and its replica has a copy. When members join or die,
// files are copied and deleted until each one is on its present owner and replica only.
import { createHash } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { httpOnRing } from 'gyre/http'
import { join, listen, readOptions, serve } from '../member.js'

const values = readOptions({
  dir: { type: 'string', default: 'files' },
  port: { type: 'string', default: '0' },
})
mkdirSync(values.dir, { recursive: true })

/** How often a file is copied anew when a member that should have it does not answer. */
const SHARE_TRIES = 5

/** The path of a file, by a hash of its name, so that two names never share a path. */
const pathOf = (name) => path.join(values.dir, createHash('sha256').update(name).digest('hex'))

// The format of a file, on disk and between members: a line of JSON with name and
// version, then its bytes.
const pack = (name, version, bytes) =>
  Buffer.concat([Buffer.from(`${JSON.stringify({ name, version })}\n`), bytes])
const unpack = (whole) => {
  const end = whole.indexOf(10)
  return { ...JSON.parse(whole.subarray(0, end).toString()), bytes: whole.subarray(end + 1) }
}
const read = (name) => {
  try {
    return unpack(readFileSync(pathOf(name)))
  } catch {
    return undefined
  }
}
/**
 * Keeps a version, unless that one or a later one is there. It is renamed into place, so
 * that there are only whole files.
 */
const keep = (whole) => {
  const { name, version } = unpack(whole)
  if ((read(name)?.version ?? 0) >= version) return
  writeFileSync(`${pathOf(name)}.part`, whole)
  renameSync(`${pathOf(name)}.part`, pathOf(name))
}

const { server, port } = await listen(values.port)
const cluster = await join(values, { meta: Buffer.from(`127.0.0.1:${port}`) })
cluster.handle('keep', ({ body }) => keep(Buffer.from(body)))
const ring = cluster.ring('files', { slots: 128, replicas: 2 })

const copy = async (to, whole) => {
  await cluster.send(to, 'keep', whole, { reliable: true, timeoutMs: 5_000 })
}
const isOurs = (name) => ring.preferenceList(name).some((member) => member.isSelf)
const others = (name) => ring.preferenceList(name).filter((member) => !member.isSelf)
/** Resolves once the other owners have a file, whoever owns it by then: one may die meanwhile. */
async function share(name, whole) {
  for (let triesLeft = SHARE_TRIES; ; triesLeft--) {
    const copied = await Promise.allSettled(others(name).map((member) => copy(member, whole)))
    const failed = copied.find(({ status }) => status === 'rejected')
    if (failed === undefined) return
    if (triesLeft === 0) throw failed.reason
    await ring.settled()
  }
}
const all = () =>
  readdirSync(values.dir)
    .filter((file) => !file.endsWith('.part'))
    .map((file) => unpack(readFileSync(path.join(values.dir, file))))

// Before slots move to another member, it gets their files.
ring.on('release', async ({ slots, to, reason }) => {
  if (reason !== 'moved') return
  for (const { name, version, bytes } of all()) {
    if (slots.includes(ring.slotOf(name))) await copy(to, pack(name, version, bytes))
  }
})

/** Copies each file to the members that should have it; then deletes it here if we should not. */
async function repair() {
  for (const { name, version, bytes } of all()) {
    const whole = pack(name, version, bytes)
    const wasOurs = isOurs(name)
    const copied = await Promise.allSettled(others(name).map((member) => copy(member, whole)))
    const safe = copied.every(({ status }) => status === 'fulfilled') && copied.length > 0
    // Meanwhile it may have become ours, and been written anew.
    if (safe && !wasOurs && !isOurs(name)) rmSync(pathOf(name))
  }
}
let repairing = Promise.resolve()
const repairSoon = () => {
  repairing = repairing.then(() => ring.settled()).then(repair, () => {})
}
ring.on('change', repairSoon)
setInterval(repairSoon, 5_000).unref()

const nameOf = ({ url }) => decodeURIComponent(url.split('?')[0].slice(1))
const listener = httpOnRing(
  ring,
  { keyOf: nameOf, addressOf: (member) => Buffer.from(member.meta).toString() },
  async (request, response) => {
    const name = nameOf(request)
    if (request.method === 'PUT') {
      const parts = []
      for await (const part of request) parts.push(part)
      const version = Math.max(Date.now(), 1 + (read(name)?.version ?? 0))
      const whole = pack(name, version, Buffer.concat(parts))
      keep(whole)
      await share(name, whole)
      response.writeHead(201).end()
    } else {
      const file = read(name)
      if (file === undefined) response.writeHead(404)
      response.end(file?.bytes)
    }
  },
)
server.on('request', listener)
await ring.settled()
const stop = async () => {
  await cluster.leave()
  server.close()
  server.closeAllConnections()
  process.exit(0)
}
serve(cluster, stop, { port })
