import express from 'express'
import { add, cluster } from './counters.js'

const app = express().use(express.json())
app.post('/counts', ({ body }, response) => add(body.key).then((result) => response.json(result)))
app.use((error, _request, response, _next) => response.status(500).send(error.message))
const server = app.listen(3000)
process.on('SIGTERM', () => server.close(() => cluster.leave()))
