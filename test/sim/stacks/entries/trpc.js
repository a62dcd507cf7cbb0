import { createTRPCClient, httpBatchLink } from '@trpc/client'
import { initTRPC } from '@trpc/server'
import { createHTTPServer } from '@trpc/server/adapters/standalone'
import { z } from 'zod'
import { PEER_URL, PORT, probe } from './kit.js'

const { router, procedure } = initTRPC.create()
const double = procedure.input(z.number()).mutation(({ input }) => input * 2)
createHTTPServer({ router: router({ double }) }).listen(PORT)
const client = createTRPCClient({ links: [httpBatchLink({ url: PEER_URL })] })
probe(() => Promise.all([client.double.mutate(1), client.double.mutate(2)]))
