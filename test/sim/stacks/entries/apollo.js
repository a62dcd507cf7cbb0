import { ApolloServer } from '@apollo/server'
import { startStandaloneServer } from '@apollo/server/standalone'
import { PORT, post, probe } from './kit.js'

const schema = { typeDefs: 'type Query { a: Int }', resolvers: { Query: { a: () => 1 } } }
await startStandaloneServer(new ApolloServer(schema), { listen: { port: PORT } })
probe(() => post('/', { query: '{a}' }))
