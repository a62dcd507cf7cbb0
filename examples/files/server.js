// A file server whose files survive a crash. Start two or more processes, and use any of them:
//
//     node examples/files/server.js --port 8051 --seed local:files
//     node examples/files/server.js --port 8052 --seed local:files
//     curl -T video.mp4 localhost:8051/video.mp4
//     curl -o copy.mp4 localhost:8052/video.mp4
//
// Each upload is a log of chunks (see storage.js). Kill a process during a transfer through another
// process, and the transfer continues. The files are kept in memory, so use small ones.
import { randomUUID } from 'node:crypto'
import { pipeline } from 'node:stream/promises'
import { entities, memoryStore } from 'gyre/entities'
import { gracefulStop } from 'gyre/http'
import { announceReady, join, listen, readOptions } from '../member.js'
import { File, Upload } from './storage.js'

const CHUNK_BYTES = 256 * 1_024
const MAX_FILE_BYTES = 100_000_000

const options = readOptions({ port: { type: 'string', default: '0' } })
const { server, port } = await listen(options.port)
const cluster = await join(options)
const uploads = entities(cluster, 'uploads', Upload, { store: memoryStore() })
const files = entities(cluster, 'files', File, { store: memoryStore(), env: { uploads } })

async function upload(file, request, response) {
  const id = randomUUID()
  let [parts, size, storedSize, chunks] = [[], 0, 0, 0]
  const flush = async () => {
    const position = await uploads.get(id).append(Buffer.concat(parts).toString('base64'))
    if (position !== chunks++) throw new Error('the upload has expired')
    ;[parts, storedSize] = [[], size]
  }
  for await (const part of request.iterator({ destroyOnReturn: false })) {
    size += part.length
    if (size > MAX_FILE_BYTES) return response.writeHead(413, { connection: 'close' }).end()
    parts.push(part)
    if (size - storedSize >= CHUNK_BYTES) await flush()
  }
  await flush()
  await file.publish({ id, size, chunks })
  response.end(`Stored ${size} bytes on ${uploads.ring.owner(id)?.member.id}\n`)
}

async function download(file, response) {
  const current = await file.current()
  if (current === undefined) return response.writeHead(404).end()
  const headers = { 'content-type': 'application/octet-stream', 'content-length': current.size }
  await pipeline(chunksOf(current), response.writeHead(200, headers))
}

async function* chunksOf({ id, chunks }) {
  for (let position = 0; position < chunks; position++) {
    const chunk = await uploads.get(id).read(position)
    if (chunk === undefined) throw new Error('the file has been replaced')
    yield Buffer.from(chunk, 'base64')
  }
}

server.on('request', async (request, response) => {
  if (request.url === '/')
    return response.end('Upload with PUT /NAME, and download with GET /NAME.\n')
  try {
    const file = files.get(decodeURIComponent(request.url))
    await (request.method === 'PUT' ? upload(file, request, response) : download(file, response))
  } catch (error) {
    // A download that fails halfway is cut off, so that it never looks complete.
    if (response.headersSent) return response.destroy()
    const isBadRequest = error instanceof URIError || error.code === 'BAD_KEY'
    response.setHeader('connection', 'close')
    if (isBadRequest) return response.writeHead(400).end('The name is invalid.\n')
    console.error(error)
    response.writeHead(503).end('The request failed.\n')
  }
})

announceReady(cluster, gracefulStop(cluster, server), { port })
