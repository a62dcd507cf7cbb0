import type { LinkEnd, RingPeers } from '../../index.js'
import { LinkClient } from '../calls/link-client.js'
import { type OutgoingFrame, type StreamFrame, decodeFrame, encodeFrame } from './stream-frame.js'

export interface StreamListener {
  receive(frame: StreamFrame): void
  /** Called if the link ends before the stream is closed. */
  lost(end: LinkEnd): void
}

/** The opener's end of a stream. Its methods do nothing once the stream is closed or lost. */
export interface Stream {
  send(kind: StreamFrame['kind'], fields?: Partial<StreamFrame>): void
  close(code?: number): void
}

/** Opens the streams of one topic. The streams to a member share a link for as long as there are any. */
export class StreamDialer {
  private readonly links: LinkClient<OutgoingFrame>
  /** The listeners of each link's streams, by stream id. */
  private readonly streams = new WeakMap<object, Map<number, StreamListener>>()
  private lastId = 0

  constructor(peers: RingPeers, topic: string) {
    this.links = new LinkClient<OutgoingFrame>(peers, topic, (link) => {
      const listeners = new Map<number, StreamListener>()
      this.streams.set(link, listeners)
      link.keepAwaiting()
      return {
        encode: encodeFrame,
        receive(bytes) {
          const frame = decodeFrame(bytes)
          frame?.ids.forEach((id) => listeners.get(id)?.receive(frame))
          return frame !== undefined
        },
        closed(end) {
          for (const listener of listeners.values()) listener.lost(end)
          listeners.clear()
        },
      }
    })
  }

  open(member: string, listener: StreamListener): Stream {
    const link = this.links.to(member)
    const listeners = this.streams.get(link) as Map<number, StreamListener>
    const id = ++this.lastId
    listeners.set(id, listener)
    const send: Stream['send'] = (kind, fields = {}) => {
      if (listeners.has(id)) link.send({ ...fields, kind, ids: [id] })
    }
    const close: Stream['close'] = (code = 0) => {
      send('close', { code })
      if (listeners.delete(id) && listeners.size === 0) link.close()
    }
    return { send, close }
  }
}
