// The process exits on SIGTERM before its compressed log has reached the file.
import { createWriteStream } from 'node:fs'
import { createServer } from 'node:net'
import { createGzip } from 'node:zlib'
import { FILE, IS_FIXED, listen } from './kit.js'

const log = createGzip()
const file = log.pipe(createWriteStream(FILE))
process.on('SIGTERM', () => {
  log.end('stopped')
  if (IS_FIXED) file.on('close', () => process.exit())
  else process.exit()
})
listen(createServer())
