import { Entity, EntityLog } from 'gyre/entities'

/** How long an unfinished upload is retained, and how long a replaced file can still be downloaded. */
const GRACE_MS = 600_000

/** The content of one upload. Its key is random, so concurrent uploads of one name never mix. */
export class Upload extends Entity {
  state = {}
  chunks = new EntityLog(this, 'chunks')

  append(base64) {
    this.expire()
    return this.chunks.append(base64)
  }

  async read(position) {
    const [entry] = await this.chunks.read({ from: position, limit: 1 })
    return entry?.value
  }

  keep() {
    this.setAlarm(undefined)
  }

  expire() {
    this.setAlarm(Date.now() + GRACE_MS)
  }

  alarm() {
    this.destroy()
  }
}

/** A file name, which refers to the last upload that has finished. */
export class File extends Entity {
  state = { current: undefined }

  publish(upload) {
    const { uploads } = this.env
    if (this.state.current !== undefined) this.send(uploads, this.state.current.id).expire()
    this.send(uploads, upload.id).keep()
    this.state.current = upload
  }

  current() {
    return this.state.current
  }
}
