import { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { PassThrough } from 'node:stream'
import t from 'tap'
import { DownstreamClient } from '../../../lib/adapters/http/downstream-client.js'

t.test('an aborted response closes a connection that cannot be reset', async (t) => {
  const socket = new PassThrough() as unknown as Socket
  const request = new IncomingMessage(socket)
  const response = new ServerResponse(request)
  response.assignSocket(socket)
  DownstreamClient.of({ request, response }).abortResponse()
  t.ok(socket.destroyed)
})
