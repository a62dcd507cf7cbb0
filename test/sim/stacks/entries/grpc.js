import { promisify } from 'node:util'
import grpc from '@grpc/grpc-js'
import loader from '@grpc/proto-loader'
import { HOST, PEER, PORT, probe } from './kit.js'

const { Echo } = grpc.loadPackageDefinition(loader.loadSync(`${import.meta.dirname}/echo.proto`))
const server = new grpc.Server()
server.addService(Echo.service, {
  Shout: ({ request }, done) => done(null, { text: `${request.text}!` }),
})
await promisify(server.bindAsync).call(
  server,
  `${HOST}:${PORT}`,
  grpc.ServerCredentials.createInsecure(),
)
const client = new Echo(PEER, grpc.credentials.createInsecure())
probe(() => promisify(client.Shout).call(client, { text: 'hi' }, { deadline: Date.now() + 5_000 }))
