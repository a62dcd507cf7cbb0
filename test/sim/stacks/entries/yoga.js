import { createServer } from 'node:http'
import { createSchema, createYoga } from 'graphql-yoga'
import { PORT, post, probe } from './kit.js'

const schema = createSchema({
  typeDefs: 'type Query { a: Int }',
  resolvers: { Query: { a: () => 1 } },
})
createServer(createYoga({ schema })).listen(PORT)
probe(() => post('/graphql', { query: '{a}' }))
