import t from 'tap'
import { checkFastifyForm } from './fastify.js'

t.test("the manual's form for Fastify routes and drains", (t) =>
  checkFastifyForm(t, t.testdir(), { hasWebSockets: false }),
)
